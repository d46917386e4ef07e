import {describe, expect, test} from 'vitest';
import type {DataPosition} from '../../../src/replica/position.ts';
import {hashName} from '../../../src/base/common/hash.ts';
import {
  confirmedPositionOf,
  lacksConfirmed,
} from '../../../src/drivers/app/postgresql/rules/confirmed.ts';
import {allOf, type SyncSet} from '../../../src/replica/record.ts';
import {nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import type {Roles} from '../../../src/replica/roles.ts';
import {
  mayStayShutDown,
  replicaRepairFor,
  streamErrorIn,
} from '../../../src/drivers/app/postgresql/rules/following.ts';
import {
  parsePgStatus,
  type PgStatus,
  type Standby,
} from '../../../src/drivers/app/postgresql/rules/status.ts';
import {
  markText,
  unpromotedMarker,
  readMark,
  type PrimaryMarker,
} from '../../../src/drivers/app/postgresql/rules/primary-marker.ts';
import {
  promotionObstacle,
  mayKeepTimeline,
  scoreOf,
  catchUpSource,
  type Candidate,
} from '../../../src/drivers/app/postgresql/rules/promotion.ts';
import {namesOf, slotOf} from '../../../src/drivers/app/postgresql/rules/settings.ts';
import {
  isSyncSetStreaming,
  chooseSyncSet,
  type SyncRepPeers,
} from '../../../src/drivers/app/postgresql/rules/sync-standbys.ts';

const look = (changes: Partial<PgStatus> = {}): PgStatus => ({
  system: '7',
  major: 15,
  writes: false,
  timeline: 1,
  position: 100,
  applied: 100,
  history: [],
  checkpointTimeline: 1,
  oldest: 0,
  segmentBytes: 16,
  mark: null,
  hasAsked: true,
  isSettled: true,
  receives: false,
  isPaused: false,
  standbys: [],
  waits: false,
  slots: {},
  checkpoint: 0,
  names: '',
  commitLevel: 'on',
  waitsSince: null,
  replayedAgeMs: 1,
  pending: [],
  limits: {},
  isRaised: false,
  login: null,
  rules: null,
  inserted: 0,
  archivesByTime: false,
  ...changes,
});
const mark = (epoch: number, changes: Partial<PrimaryMarker> = {}): PrimaryMarker => ({
  ...unpromotedMarker,
  isAlone: false,
  epoch,
  ...changes,
});

const at = (era: number, offset: number): DataPosition => ({database: hashName('7'), era, offset});

describe('a copy beside a primary that left timeline 1 at 100', () => {
  const second = {timeline: 2, history: [{timeline: 1, end: 100}]};
  const primary = {...second, position: 500, mark: mark(5, {timeline: 2})};
  const alone = mark(4, {isAlone: true});
  const repairOf = (own: Partial<PgStatus>, other: Partial<PgStatus>, held?: DataPosition) => {
    const repair = replicaRepairFor(look(own), look({...primary, ...other}), held);
    return repair && `${repair.method} ${repair.surplus}`;
  };
  test.each<[string, Partial<PgStatus>, Partial<PgStatus>, string | null]>([
    ['ends at the fork', {mark: alone}, {}, null],
    ['has half a record more', {position: 110}, {}, null],
    ['follows already', {...second, applied: 500}, {}, null],
    ['was marked, but never promoted', {mark: mark(4, {timeline: 2})}, {}, null],
    ['went on', {applied: 101, mark: mark(4)}, {}, 'rewind unconfirmed'],
    ['went on alone', {applied: 101, mark: alone}, {}, 'rewind unknown'],
    [
      'has missed a promotion before that of the primary',
      {applied: 101, mark: mark(3)},
      {
        timeline: 3,
        history: [...second.history, {timeline: 2, end: 200}],
        mark: mark(5, {timeline: 3}),
      },
      'rewind unknown',
    ],
    ['was passed over', {applied: 101}, {mark: mark(5, {isForced: true})}, 'rewind unknown'],
    ['was ahead of the promoted standby', {applied: 101}, {}, 'rewind unconfirmed'],
    [
      'has WAL that the primary wrote and lost',
      {applied: 101},
      {mark: mark(5, {timeline: 2, writesSince: 1})},
      'rewind unknown',
    ],
    ['began timeline 2 too', {...second, mark: mark(4, {timeline: 2})}, {}, 'fetch unconfirmed'],
    ['knows another timeline 2', {history: [{timeline: 1, end: 90}]}, {}, 'fetch unconfirmed'],
    ['needs WAL that is gone', {}, {oldest: 101}, 'fetch none'],
    ['still replays its own WAL', {hasAsked: false}, {oldest: 101}, null],
  ])('%s', (_, own, other, repair) => {
    expect(repairOf(own, other)).toBe(repair);
  });

  test.each([
    [100, 'rewind unconfirmed'],
    [101, 'rewind confirmed'],
    [121, 'rewind unconfirmed'],
  ])('went on to 120, with commits confirmed up to %i: %s', (offset, repair) => {
    expect(repairOf({position: 120, applied: 120, mark: mark(4)}, {}, at(1, offset))).toBe(repair);
  });
});

describe('the confirmed position', () => {
  const forked = {timeline: 2, history: [{timeline: 1, end: 90}]};
  test.each<[string, Partial<PgStatus>, DataPosition, boolean]>([
    ['data that ends there', {}, at(1, 100), false],
    ['data that ends earlier', {}, at(1, 101), true],
    ['data of an earlier timeline', {}, at(2, 95), true],
    ['data that has left the timeline afterwards', forked, at(1, 90), false],
    ['data that has left the timeline before', forked, at(1, 91), true],
    ['another database', {system: '8'}, at(1, 101), false],
    ['data that was forced since', {mark: mark(5, {isForced: true})}, at(1, 101), false],
    ['data that was forced before', {mark: mark(4, {isForced: true})}, at(1, 101), true],
  ])('is lacking in %s or not', (_, own, position, isSo) => {
    expect(lacksConfirmed(look(own), {...position, epoch: 4})).toBe(isSo);
  });

  const standbys = Object.entries({b: 50, c: 70}).map(([node, position]) => ({
    node,
    position,
    streams: true,
    isAwaited: true,
  }));
  const pageEnd = {position: 8_192, segmentBytes: 2 ** 20};
  test.each<[string, Partial<PgStatus>, [string, number], number | undefined]>([
    ['what a lone primary has flushed', {}, ['', 0], 100],
    ['what the better of two standbys has', {}, ['bc', 1], 70],
    ['what both standbys have', {}, ['bc', 2], 50],
    ['nothing while the standby is away', {}, ['d', 1], undefined],
    ['nothing while the standby is on the old timeline', forked, ['c', 1], undefined],
    ['nothing within a record', {...pageEnd, inserted: 8_192 + 32}, ['', 0], undefined],
    ['a record that fills its page', {...pageEnd, inserted: 8_192 + 24}, ['', 0], 8_192],
  ])('is %s', (_, changes, [copies, acks], offset) => {
    const awaited = {copies: copies.split('').map(nodeName), acks};
    expect(confirmedPositionOf(look({standbys, ...changes}), awaited)?.offset).toBe(offset);
  });
});

const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(nodeName) as [NodeName, NodeName, NodeName, NodeName];
const sees = (looks: Readonly<Record<string, Partial<PgStatus>>>) => ({
  others: new Map(Object.entries(looks).map(([node, one]) => [nodeName(node), look(one)])),
});
const written = (writer: NodeName, syncSet: SyncSet) => ({
  record: {epoch: 4, version: 1, writer, ...syncSet},
});
const candidate = (changes: Partial<Candidate>): Candidate => ({
  node: a,
  nodes: [a, b],
  own: look(),
  others: new Map(),
  record: undefined,
  hasRun: true,
  ...changes,
});
const later = {timeline: 2, history: [{timeline: 1, end: 90}]};
const further = {position: 101, applied: 101};
const whole = written(b, allOf([a]));
const oneOfTwo = written(c, {copies: [a, b], acks: 1});
const wrote = {own: look({mark: mark(4)})};
const cut = {own: look({mark: mark(4, {timeline: 2})})};

describe('the promotion of a copy that', () => {
  const writer = {...wrote, ...written(a, allOf([b]))};
  const dropped = written(b, allOf([]));
  const twoOfThree = written(d, {copies: [a, b, c], acks: 2});
  test.each<[string, Partial<Candidate>, string | undefined]>([
    ['each commit waited for', whole, undefined],
    ['was dropped', dropped, 'outdated'],
    ['was dropped, and is level with the writer', {...dropped, ...sees({b: {}})}, undefined],
    [
      'was dropped, and has other WAL',
      {...dropped, own: look(later), ...sees({b: {}})},
      'outdated',
    ],
    ['is behind the writer, as after a restore', {...whole, ...sees({b: further})}, 'outdated'],
    ['wrote before the writer', {...whole, ...wrote, ...sees({b: further})}, undefined],
    ['sees a writer', {...whole, ...sees({b: {writes: true}})}, 'held-elsewhere'],
    ['sees another cluster', {...whole, ...sees({b: {system: '8'}})}, 'mismatch'],
    ['sees another version', {...whole, ...sees({b: {major: 16}})}, 'mismatch'],
    ['is the writer', writer, undefined],
    ['is the writer, and was restored', {...writer, ...sees({b: further})}, 'outdated'],
    ['is the writer, and has gone back in time', {...writer, missed: at(1, 101)}, 'outdated'],
    ['is listed, and has gone back in time', {...whole, missed: at(1, 101)}, 'outdated'],
    ['is the writer, and a backup', {...writer, isBackup: true}, 'outdated'],
    [
      'is the writer, and was recovered to a timeline of its own',
      {...writer, own: look({...later, mark: unpromotedMarker}), ...sees({b: {}})},
      'outdated',
    ],
    ['was about to write', {...writer, ...cut, ...sees({b: further})}, undefined],
    ['is one of two, and alone', oneOfTwo, 'outdated'],
    [
      'is one of two of release 0.3',
      {record: {...oneOfTwo.record, acks: 2, version: 0}},
      'outdated',
    ],
    ['is one of two, and level', {...oneOfTwo, ...sees({b: {}})}, undefined],
    ['is one of two, and behind', {...oneOfTwo, ...sees({b: {position: 101}})}, 'outdated'],
    ['sees one that still replays', {...oneOfTwo, ...sees({b: {isSettled: false}})}, 'outdated'],
    ['has followed the writer', {...oneOfTwo, own: look(later), ...sees({b: further})}, undefined],
    [
      'has more of the old timeline',
      {...oneOfTwo, ...sees({b: {...later, position: 95}})},
      'outdated',
    ],
    [
      'has a timeline of its own',
      {...oneOfTwo, own: look({...later, mark: mark(3)}), ...sees({b: {}})},
      'outdated',
    ],
    ['is level with a stranger to the record', {...oneOfTwo, ...sees({d: {}})}, 'outdated'],
    ['is behind a stranger to the record', {...oneOfTwo, ...sees({b: {}, d: further})}, undefined],
    ['is one of three, and level with a second', {...twoOfThree, ...sees({c: {}})}, undefined],
  ])('%s', (_, changes, code) => {
    expect(promotionObstacle(candidate(changes))?.code).toBe(code);
  });
});

describe('without a record, the promotion of a copy that', () => {
  const fresh = {own: look({mark: unpromotedMarker}), hasRun: false};
  test.each<[string, Partial<Candidate>, string | undefined]>([
    ['was a standby', sees({b: {}}), 'outdated'],
    ['wrote last', {...wrote, ...sees({b: {mark: mark(3)}})}, undefined],
    ['wrote earlier', {...wrote, ...sees({b: {mark: mark(5)}})}, 'outdated'],
    ['wrote, and does not see all', {...wrote, nodes: [a, b, c], ...sees({b: {}})}, 'outdated'],
    ['wrote, and sees more WAL', {...wrote, ...sees({b: further})}, 'outdated'],
    ['wrote, and sees a later timeline', {...wrote, ...sees({b: {timeline: 2}})}, 'outdated'],
    ['was about to write', {...cut, ...sees({b: {...further, mark: mark(3)}})}, undefined],
    ['is new on the first node', fresh, undefined],
    ['was admitted as the original on the second node', {...fresh, node: b}, undefined],
    ['is new in a service that has run', {...fresh, hasRun: true}, 'outdated'],
  ])('%s', (_, changes, code) => {
    expect(promotionObstacle(candidate(changes))?.code).toBe(code);
  });
});

test.each<[string, Partial<Candidate>, string | undefined]>([
  ['the furthest', sees({b: further, c: {position: 102}}), 'c'],
  ['one of the record', sees({b: further, d: {position: 102}}), 'b'],
  ['none that it has parted from', sees({b: {...later, ...further}}), undefined],
  ['none that has not followed the writer', sees({b: {...further, mark: mark(3)}}), undefined],
  ['none if it has written', {...wrote, ...sees({b: further})}, undefined],
])('a copy fetches the rest from %s', (_, changes, source) => {
  expect(catchUpSource(candidate({...oneOfTwo, ...changes}))).toBe(source);
});

describe('a primary that was shut down', () => {
  const writer = written(a, allOf([b]));
  test.each<[string, Partial<Roles>, PrimaryMarker, boolean]>([
    ['wrote last', writer, mark(4), true],
    ['is new', {}, unpromotedMarker, true],
    ['is being started', {...whole, promoting: a}, mark(4), true],
    ['wrote earlier', whole, mark(4), false],
    ['hands over', {...writer, heir: b}, mark(4), false],
    ['sees a promotion', {...writer, promoting: b}, mark(4), false],
    ['has no record', {}, mark(4), false],
  ])('and %s rests or not', (_, changes, own, isSo) => {
    const roles = {primary: null, promoting: null, demoting: null, living: [a, b], out: []};
    const standing = {node: a, others: [b], context: {roles: {...roles, ...changes}}};
    expect(mayStayShutDown(look({mark: own}), standing)).toBe(isSo);
  });

  test.each<[string, Partial<Candidate>, boolean]>([
    ['a level standby', sees({b: {}}), true],
    ['no other copy', {}, true],
    ['a standby with half a record more', sees({b: {position: 101}}), false],
    ['a later timeline', sees({b: {...later, mark: mark(5), position: 95}}), false],
    ['a later history of its own', {own: look({mark: mark(4), history: later.history})}, false],
    ['a record of another writer', written(b, allOf([])), false],
  ])('and has %s keeps its timeline or not', (_, changes, isSo) => {
    expect(mayKeepTimeline(candidate({...wrote, ...writer, ...changes}), false)).toBe(isSo);
  });
});

test('what lies beyond a fork does not count for the score', () => {
  expect([{}, later].map((other) => scoreOf(candidate(sees({b: other}))))).toEqual([100, 90]);
});

describe('commits', () => {
  const position = 2 ** 30;
  const on = (node: string, changes: Partial<Standby> = {}): Standby => ({
    node,
    streams: true,
    isAwaited: true,
    position,
    ...changes,
  });
  const far = on('b', {position: 0});
  const silent = {living: [c]};
  test.each<[string, Standby[], Partial<SyncRepPeers>, string]>([
    ['go on without a lost standby', [], {}, ''],
    ['keep waiting for one that streams', [far], {}, '1 ("b")'],
    ['go on when it is off, whatever its connection says', [on('b')], {out: [b]}, ''],
    ['wait again when it is near', [on('b')], {awaited: []}, '1 ("b")'],
    ['do not wait while it is far behind', [far], {awaited: []}, ''],
    ['keep waiting for a silent node that confirms', [on('b')], silent, '1 ("b")'],
    ['go on if it confirms nothing', [on('b', {position: position - 1})], silent, ''],
    ['prefer a node that is heard', [on('b'), on('c')], silent, '1 ("c")'],
    ['wait for one of two', [on('b'), on('c')], {}, 'ANY 1 ("b", "c")'],
    ['wait for two of three', [on('b'), on('c'), on('d')], {}, 'ANY 2 ("b", "c", "d")'],
    ['wait for all, if they must', [on('b'), on('c')], {needsAll: true}, '2 ("b", "c")'],
    ['never wait for a far one', [on('b'), on('c')], {others: [b]}, '1 ("b")'],
  ])('%s', (_, standbys, changes, names) => {
    const all = [b, c, d];
    const company = {others: all, awaited: [b], living: all, out: [], needsAll: false};
    const primary = look({standbys, position});
    expect(namesOf(chooseSyncSet(primary, {...company, earlier: position, ...changes}))).toBe(
      names,
    );
  });

  test.each<[Partial<PgStatus>, boolean]>([
    [{}, true],
    [{names: ''}, false],
    [{commitLevel: 'remote_write'}, false],
    [{standbys: [on('b'), on('c', {isAwaited: false})]}, false],
    [{standbys: [on('b'), on('c', {position: position - 1})]}, false],
  ])('are on two standbys of three with %j: %s', (changes, isSo) => {
    const awaited = {copies: [b, c, d], acks: 2};
    const primary = look({names: namesOf(awaited), standbys: [on('b'), on('c')], ...changes});
    expect(isSyncSetStreaming(primary, awaited, position)).toBe(isSo);
  });
});

test('a mark keeps its length, and one that is not understood protects the data', () => {
  const large = mark(2 ** 48, {timeline: 2 ** 32 - 1, isForced: true, writesSince: 2 ** 32 - 1});
  expect(readMark(markText(large))).toEqual(large);
  expect(markText(large)).toHaveLength(markText(unpromotedMarker).length);
  expect(readMark('12\n')).toEqual({...unpromotedMarker, epoch: 12});
  expect(readMark('\0\0')).toEqual(unpromotedMarker);
});

test('positions beyond 4 GB are read, and a cut answer is none', () => {
  const facts = {...look(), oldest: '0000000100000002', history: '1\t1/A\tno reason\n'};
  const text = `${JSON.stringify(facts)}\n7|2|2/10|postgres\n`;
  expect(parsePgStatus(text)).toMatchObject({
    position: 2 ** 33 + 16,
    oldest: 2 ** 32 + 32,
    history: [{timeline: 1, end: 2 ** 32 + 10}],
  });
  expect(parsePgStatus(text.slice(0, -11))).toBeNull();
});

test('similar nodes get different slots', () => {
  expect(['db-1', 'db.1', 'db1'].map(slotOf)).toEqual(['ha_db_2d1', 'ha_db_2e1', 'ha_db1']);
});

test('the log tells why a standby does not stream, unless it has streamed since', () => {
  const refused =
    '03:00:01 [71] FATAL:  could not connect to the primary server: connection to server at ' +
    '"node1", port 5432 failed: FATAL:  no pg_hba.conf entry for replication connection\n';
  const client = '03:00:02 [72] app@app FATAL:  password authentication failed for user "app"\n';
  const streams = '03:00:06 [73] LOG:  started streaming WAL from primary at 0/3000000\n';
  expect(streamErrorIn(streams + refused + client)).toBe(
    'no pg_hba.conf entry for replication connection',
  );
  expect(streamErrorIn(refused + streams + client)).toBeNull();
});
