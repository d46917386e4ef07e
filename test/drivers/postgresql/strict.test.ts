import {expect, test} from 'vitest';
import {allOf} from '../../../src/replica/record.ts';
import {isName, nodeName} from '../../../src/base/common/ids.ts';
import {awaitedIn, namesOf} from '../../../src/drivers/app/postgresql/rules/settings.ts';
import {isSyncStandby, type PgStatus} from '../../../src/drivers/app/postgresql/rules/status.ts';
import {
  lacksStrictStandby,
  noSyncStandbys,
  overriddenSyncSetting,
} from '../../../src/drivers/app/postgresql/rules/sync-standbys.ts';

const fallback = ['b', 'c'];
const names = namesOf(noSyncStandbys, fallback);
const on = (node: string, streams = true) => ({node, streams, isAwaited: true, position: 9});
const primary = (change: Partial<PgStatus>): PgStatus =>
  ({names, commitLevel: 'on', standbys: [], position: 9, ...change}) as PgStatus;

test.each([[[]], [['b']], [fallback]])('without a quorum, commits wait for one of %j', (nodes) => {
  const [, list = ''] = /^ANY 1 \((.+)\)$/.exec(namesOf(noSyncStandbys, nodes)) ?? [];
  const listed = JSON.parse(`[${list}]`) as string[];
  expect(listed.filter((one) => isName(one))).toEqual(nodes);
  expect(listed).toHaveLength(nodes.length + 1);
  expect(listed).not.toContain('*');
});

test('strict mode changes only the setting for the empty quorum', () => {
  const syncSet = allOf([nodeName('b')]);
  expect(namesOf(syncSet, fallback)).toBe(namesOf(syncSet));
  expect(namesOf(noSyncStandbys, null)).toBe('');
});

test('a standby of the fallback is not taken to have every commit', () => {
  expect(awaitedIn(`synchronous_standby_names = '${names}'\n`)).toEqual(noSyncStandbys);
  expect(isSyncStandby(primary({standbys: [on('b')]}), 'b')).toBe(false);
  expect(isSyncStandby(primary({standbys: [on('b')], names: '1 ("b")'}), 'b')).toBe(true);
});

test('an empty setting overrides strict mode', () => {
  expect(overriddenSyncSetting(primary({}), noSyncStandbys, fallback)).toBeNull();
  expect(overriddenSyncSetting(primary({names: ''}), noSyncStandbys, fallback)).toBe(
    'synchronous_standby_names',
  );
});

test.each<[string, Partial<PgStatus>, boolean]>([
  ['no standby', {}, true],
  ['only pg_receivewal', {standbys: [on('pg_receivewal')]}, true],
  ['a standby that is catching up', {standbys: [on('b', false)]}, true],
  ['a standby that is stuck', {standbys: [on('c')]}, true],
  ['a lost standby that is still in the quorum', {names: '1 ("b")'}, true],
  ['a standby that streams', {standbys: [on('b')]}, false],
  ['an overridden list of standbys', {names: ''}, false],
  ['local commits', {commitLevel: 'local'}, false],
])('with %s, it is known whether strict mode blocks commits', (_title, change, isBlocked) => {
  const isStuck = (node: string): boolean => node === 'c';
  expect(lacksStrictStandby(primary(change), fallback, isStuck)).toBe(isBlocked);
  expect(lacksStrictStandby(primary(change), null, isStuck)).toBe(false);
});
