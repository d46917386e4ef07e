/** `sync.symclone`: a start activates what is ready, an update makes anew what nobody uses. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {SymcloneResource} from '../../../src/drivers/array/symclone/type.ts';
import {
  createSymcloneDriver,
  type CloneDriver,
} from '../../../src/drivers/array/symclone/driver.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import type {Box} from '../../emulators/symcli.ts';
import {quickNode} from '../../quick-node.ts';
import {appResource, contextFor, makeFolder, serviceOf, type Folder} from '../scripts.ts';
import {inShort} from '../in-short.ts';
import {naming} from '../../naming.ts';

const emulator = new URL('../../emulators/symcli.ts', import.meta.url).pathname;
const resource: SymcloneResource = {
  ...baseDefaults,
  rid: resourceId('sync#0'),
  type: 'sync.symclone',
  neutral: true,
  startMs: 30_000,
  stopMs: 1_000,
  probeMs: 30_000,
  symid: '000190300001',
  pairs: [
    {source: '00B60', target: '00B61'},
    {source: '00B62', target: '00B63'},
  ],
  group: null,
  consistent: true,
  precopy: true,
  recreateMs: 0,
  restoreMs: 10_000,
  delayMs: 86_400_000,
  schedule: {entries: []},
  place: {file: 'svc1.conf', line: 1},
};

let folder: Folder;
let driver: CloneDriver;
const lines: string[] = [];
const context = () =>
  contextFor(resource, {
    service: serviceOf([appResource(), resource]),
    deadlineMs: 30_000,
    log: (line) => void lines.push(line),
  });

beforeEach(async () => {
  folder = await makeFolder();
  const words = `exec ${quickNode(emulator, `${folder.path}/box`).join(' ')}`;
  const programs = {
    '/usr/symcli/bin/symclone': await folder.script('symclone', `${words} symclone "$@"`),
    '/usr/symcli/bin/symdev': await folder.script('symdev', `${words} symdev "$@"`),
    '/usr/symcli/bin/symld': await folder.script('symld', `${words} symld "$@"`),
    // As sg3-utils: a disk is ready once it was asked as often as the test says.
    'sg_turs': await folder.script(
      'sg_turs',
      `cd ${folder.path} && echo "$1" >>asked
[ "$(wc -l <asked)" -gt "$(cat busy)" ] || { echo "device not ready" >&2; exit 2; }`,
    ),
    'multipath': await folder.script('multipath', `echo "$*" >>${folder.path}/paths`),
  };
  await folder.file('busy', '0');
  const environment = {HA_RUN: `${folder.path}/run`};
  driver = createSymcloneDriver({node: nodeName('node1'), programs, environment});
  lines.length = 0;
});
afterEach(() => folder.remove());

const changed = 'Thu Feb 25 10:20:56 2010';
const set = (states: readonly [string, string], more: Partial<Box> = {}, at = changed) =>
  folder.file(
    'box',
    JSON.stringify({
      symid: resource.symid,
      sessions: resource.pairs.map((pair, index) => ({...pair, state: states[index], changed: at})),
      log: [],
      ...more,
    }),
  );
const box = async (): Promise<Box> => JSON.parse(await folder.read('box')) as Box;
const run = async (intent: 'update' | 'break' | 'start' | 'revert', more = {}) => {
  const how = {intent, scheduled: false, dryRun: false, ...more};
  return inShort(await driver.run(resource, context(), how));
};

describe('a start', () => {
  test('activates what is ready, waits until it can be used, and then leaves it', async () => {
    await set(['PreCopy', 'Recreated']);
    expect(await driver.start(resource, context())).toMatchObject({
      kind: 'done',
      detail: 'activated 00B60:00B61 00B62:00B63',
    });
    expect((await box()).log).toEqual(['activate 00B60 00B61, 00B62 00B63 -consistent']);
    expect(lines.join('\n')).toMatch(/waiting for copied state \(max \d+ secs\)/);
    expect(await driver.start(resource, context())).toMatchObject({
      kind: 'done',
      code: 'nothing-to-do',
    });
    expect((await box()).log).toHaveLength(1);
  });

  test('goes on once each clone says that it is ready', async () => {
    await set(['Copied', 'Copied']);
    await folder.file('busy', '2');
    expect(await driver.start(resource, context())).toMatchObject({kind: 'done'});
    const asked = (await folder.read('asked')).trim().split('\n');
    expect(asked.length).toBeGreaterThan(3);
    expect(await folder.read('paths')).toBe('-v0 -r /dev/sdq\n'.repeat(2));
  });

  test('fails where a clone does not become ready, and says which', async () => {
    await set(['Copied', 'Copied']);
    await folder.file('busy', '1000');
    expect(await driver.start(resource, {...context(), deadlineMs: 10_000})).toMatchObject({
      kind: 'failed',
      code: 'degraded',
      detail: naming('/dev/sdq', 'device not ready'),
    });
  });

  test('activates only the rest where some are active', async () => {
    await set(['Copied', 'PreCopy']);
    expect(await run('break')).toBe('done: activated 00B62:00B63');
    expect((await box()).log).toEqual(['activate 00B62 00B63 -consistent']);
  });

  test.each<[string, readonly [string, string], Partial<Box>, string]>([
    ['a pair in no session', ['PreCopy', ''], {}, '00B62:00B63 is not in a clone session'],
    ['a state that is not known', ['PreCopy', 'Mystery'], {}, '00B62:00B63 is Mystery'],
    ['an array that does not answer', ['PreCopy', 'PreCopy'], {fault: 'locked'}, 'locked'],
  ])('sends nothing for %s', async (_name, states, more, said) => {
    await set(states, more);
    const outcome = await driver.start(resource, context());
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain(said);
    expect((await box()).log).toEqual([]);
  });

  test('fails where this host does not see the clones', async () => {
    const sessions = resource.pairs.map((pair) => ({
      ...pair,
      state: 'Copied',
      changed,
      device: 'Not Visible',
    }));
    await set(['', ''], {sessions});
    const {kind, code} = await driver.start(resource, context());
    expect({kind, code}).toEqual({kind: 'failed', code: 'absent'});
  });
});

describe('ha sync', () => {
  test('makes anew what is fully copied, once', async () => {
    await set(['Copied', 'Copied']);
    expect(await run('update', {dryRun: true})).toContain(
      'would send /usr/symcli/bin/symclone -sid',
    );
    expect(await run('update')).toBe('done: recreated 00B60:00B61 00B62:00B63');
    expect(await run('update')).toMatchSnapshot();
    const {log, sessions} = await box();
    expect(log).toEqual(['recreate 00B60 00B61, 00B62 00B63']);
    expect(sessions.map(({state}) => state)).toEqual(['PreCopy', 'PreCopy']);
  });

  test('leaves a copy under way alone, and says what a start would do', async () => {
    await set(['CopyInProg', 'Copied']);
    expect(await run('update')).toMatchSnapshot();
    await set(['CopyInProg', 'Copied']);
    expect(await run('update', {scheduled: true})).toMatchSnapshot();
    await set(['PreCopy', 'PreCopy']);
    expect(await run('start')).toContain('would send /usr/symcli/bin/symclone');
    expect((await box()).log).toEqual([]);
  });
});

describe('the way back', () => {
  test('writes the clones over their sources, and ends once that is done', async () => {
    await set(['Copied', 'Copied']);
    expect(await run('revert', {dryRun: true})).toContain('-noprompt restore');
    expect((await box()).log).toEqual([]);
    expect(await run('revert')).toBe('done: wrote back 00B60:00B61 00B62:00B63');
    const {log, sessions} = await box();
    expect(log).toEqual(['restore 00B60 00B61, 00B62 00B63', 'terminate 00B60 00B61, 00B62 00B63']);
    expect(sessions.map(({state}) => state)).toEqual(['Copied', 'Copied']);
  });

  test('goes on where one was interrupted', async () => {
    await set(['Restored', 'RestInProg']);
    expect(await run('revert')).toBe('done: wrote back 00B60:00B61 00B62:00B63');
    expect((await box()).log).toEqual(['terminate 00B60 00B61, 00B62 00B63']);
  });

  test('that takes too long leaves the array at work, and says how to go on', async () => {
    await set(['Copied', 'Copied'], {slow: true});
    const hasty = {...resource, restoreMs: 0};
    const how = {intent: 'revert', scheduled: false, dryRun: false} as const;
    const {kind, code, detail} = await driver.run(hasty, context(), how);
    expect({kind, code, detail}).toEqual({
      kind: 'failed',
      code: 'timed-out',
      detail: naming(/ha sync restore \S+ --force/),
    });
    expect((await box()).log).toEqual(['restore 00B60 00B61, 00B62 00B63']);
  });

  test.each<[string, readonly [string, string], string]>([
    ['half a copy', ['CopyInProg', 'Copied'], '00B60:00B61 is CopyInProg'],
    ['a pair that was made anew', ['Copied', 'Recreated'], '00B62:00B63 is Recreated'],
    ['a pair in no session', ['Copied', ''], '00B62:00B63 is not in a clone session'],
  ])('sends nothing for %s', async (_name, states, said) => {
    await set(states);
    expect(await run('revert')).toEqual(naming(/^failed busy: /, said));
    expect((await box()).log).toEqual([]);
  });
});

test.each<[string, readonly [string, string], string, string]>([
  ['up', ['Copied', 'Copied'], new Date(Date.now() - 60_000).toString(), 'up: last sync on'],
  ['old', ['Copied', 'Copied'], changed, 'unknown: more than 1d ago'],
  ['half active', ['Copied', 'PreCopy'], changed, 'unknown: 1 of 2 clones are active'],
  [
    'in a state of its own',
    ['Copied', 'Split'],
    changed,
    'down: the clone 00B63 of 00B62 is Split',
  ],
  ['in no session', ['Copied', ''], changed, 'down: 00B63 is not a clone of 00B62'],
])('the status of clones that are %s', async (_name, states, at, said) => {
  await set(states, {}, at);
  const {state, detail} = await driver.probe(resource, context());
  const [word, text] = said.split(': ');
  expect(state).toBe(word);
  expect(detail).toContain(text);
});

describe('a device group, as OpenSVC 1.5 has it', () => {
  const grouped: SymcloneResource = {
    ...resource,
    pairs: [],
    group: {name: 'DGCVI', clones: ['00B61', '00B63']},
  };
  const names = {'00B60': 'DEV001', '00B61': 'CLONE001', '00B62': 'DEV002', '00B63': 'CLONE002'};
  const group = {name: 'DGCVI', names};

  test('names both ends of each pair to symclone', async () => {
    await set(['PreCopy', 'PreCopy'], {group});
    expect(await driver.start(grouped, context())).toMatchObject({
      kind: 'done',
      detail: 'activated DEV001:CLONE001 DEV002:CLONE002',
    });
    expect((await box()).log).toEqual(['activate 00B60 00B61, 00B62 00B63 -consistent']);
    expect((await driver.probe(grouped, context())).state).toBe('up');
    const how = {intent: 'update', scheduled: false, dryRun: false} as const;
    expect(await driver.run(grouped, context(), how)).toMatchObject({kind: 'done'});
    expect((await box()).log[1]).toBe('recreate 00B60 00B61, 00B62 00B63');
  });

  test('that lacks a device, or has none in a session, starts nothing', async () => {
    await set(['PreCopy', ''], {group});
    const {kind, code, detail} = await driver.start(grouped, context());
    expect({kind, code, detail}).toEqual({
      kind: 'failed',
      code: 'absent',
      detail: naming('CLONE002'),
    });
    await set(['PreCopy', 'PreCopy'], {group: {name: 'DGCVI', names: {'00B60': 'DEV001'}}});
    expect((await driver.start(grouped, context())).detail).toContain('has no device 00B61');
  });
});
