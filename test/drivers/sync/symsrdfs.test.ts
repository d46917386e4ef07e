/** `sync.symsrdfs`: what a start and the verbs send, and what they never send. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import fc from 'fast-check';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {decideSrdf} from '../../../src/drivers/array/rules/decide-srdf.ts';
import {copyIntents, type CopyIntent} from '../../../src/drivers/array/rules/copy-types.ts';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {SymsrdfsResource} from '../../../src/drivers/array/symsrdfs/type.ts';
import {createSymsrdfsDriver, type SrdfDriver} from '../../../src/drivers/array/symsrdfs/driver.ts';
import type {DriverContext} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import type {Pair} from '../../emulators/symrdf.ts';
import {quickNode} from '../../quick-node.ts';
import {asking, contextFor, makeFolder, serviceOf, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';

const emulator = new URL('../../emulators/symrdf.ts', import.meta.url).pathname;
const resource: SymsrdfsResource = {
  ...baseDefaults,
  rid: resourceId('sync#1'),
  type: 'sync.symsrdfs',
  neutral: true,
  startMs: 30_000,
  stopMs: 1_000,
  probeMs: 30_000,
  symid: '000190300001',
  group: 'DG1',
  rdfGroup: 5,
  schedule: {entries: []},
  place: {file: 'web.conf', line: 1},
};

let folder: Folder;
/** Of the node whose array has R1 at first, and of the other one. */
let first: SrdfDriver;
let second: SrdfDriver;

async function driverOn(array: string, blockdev = 'exit 0'): Promise<SrdfDriver> {
  const programs: Record<string, string> = {
    blockdev: await folder.script('blockdev', blockdev),
    sg_turs: await folder.script('sg_turs', 'exit 0'),
    multipath: await folder.script('multipath', 'exit 0'),
  };
  for (const program of ['symrdf', 'symdg']) {
    const words = quickNode(emulator, `${folder.path}/pair`, array, program);
    const script = await folder.script(`${program}-${array}`, `exec ${words.join(' ')} "$@"`);
    programs[`/usr/symcli/bin/${program}`] = script;
  }
  return createSymsrdfsDriver({node: nodeName('node1'), programs, root: folder.path});
}

const set = (changes: Partial<Pair> = {}): Promise<string> => {
  const pair: Pair = {
    first: 'a',
    state: 'Synchronized',
    writable: ['a'],
    arrays: ['a', 'b'],
    links: 'up',
    log: [],
  };
  return folder.file('pair', JSON.stringify({...pair, ...changes}));
};
const sent = async (): Promise<readonly string[]> =>
  (JSON.parse(await folder.read('pair')) as Pair).log;
const context = (changes: Partial<DriverContext> = {}): DriverContext =>
  contextFor(resource, {
    service: serviceOf([resource]),
    proof: 'P4',
    deadlineMs: 30_000,
    ...changes,
  });
const verb = async (driver: SrdfDriver, intent: CopyIntent): Promise<string> => {
  const how = {intent, scheduled: false, dryRun: false};
  const {kind, detail} = await driver.run(resource, context(), how);
  return `${kind}: ${detail}`;
};

beforeEach(async () => {
  folder = await makeFolder();
  [first, second] = [await driverOn('a'), await driverOn('b')];
  await set();
});
afterEach(() => folder.remove());

describe('a start', () => {
  test('turns the pairs on the second site, and nothing on the first', async () => {
    expect(await first.start(resource, context())).toMatchObject({
      kind: 'done',
      detail: 'DG1 is R1, Synchronized',
    });
    expect(await sent()).toEqual([]);
    expect(await second.start(resource, context())).toMatchObject({kind: 'done'});
    expect(await sent()).toEqual(['failover -establish']);
    expect(await second.probe(resource, context())).toMatchObject({state: 'up'});
    expect(await second.start(resource, context())).toMatchObject({kind: 'done'});
    expect(await sent()).toHaveLength(1);
  });

  test('takes nothing from the other node without proof', async () => {
    const outcome = await second.start(resource, context({proof: 'P2'}));
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain('weaker guarantee');
    expect(await sent()).toEqual([]);
  });

  test('on the first site is refused where the second was promoted', async () => {
    await set({state: 'Failed Over', writable: ['b']});
    const {kind, detail} = await first.start(resource, context({forced: true}));
    expect([kind, detail]).toEqual(['failed', expect.stringContaining('symrdf failback')]);
    await set({links: 'down', writable: ['b']});
    expect(await first.start(resource, context())).toMatchObject({kind: 'failed'});
    expect(await sent()).toEqual([]);
  });

  test('goes on at the second site by order when the first is gone', async () => {
    await set({links: 'down'});
    const refused = await second.start(resource, context());
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming('ha start web --force'));
    expect(await second.start(resource, context({forced: true}))).toMatchObject({kind: 'done'});
    expect(await sent()).toEqual(['failover']);
    // Interrupted behind it: the next one finds its devices writable.
    expect(await second.start(resource, context())).toMatchObject({kind: 'done'});
    expect(await sent()).toEqual(['failover']);
  });
});

test('verbs go the way of the pair, and back', {timeout: 60_000}, async () => {
  expect(await verb(first, 'quiesce')).toBe('done: DG1 is R1, Suspended');
  expect(await verb(second, 'start')).toEqual(naming('lacks', 'since replication stopped'));
  expect(await verb(first, 'resume')).toBe('done: DG1 is R1, Synchronized');
  expect(await verb(second, 'break')).toBe('done: DG1 is R2, Split');
  expect(await verb(second, 'update')).toEqual(
    naming(/^failed: DG1 /, 'R2', 'Split', '"update"', 'not possible'),
  );
  expect(await verb(first, 'update')).toBe('done: DG1 is R1, Synchronized');
  expect(await verb(first, 'swap')).toEqual(naming(/^failed: /, 'swap', 'R2 array'));
  expect(await verb(second, 'swap')).toBe('done: DG1 is R1, Synchronized');
  expect(await sent()).toEqual(['suspend', 'resume', 'split', 'establish', 'failover -establish']);
});

test('what does not answer or can not be read is unknown, and starts nothing', async () => {
  await folder.file('pair', 'no JSON');
  expect(await second.probe(resource, context())).toMatchObject({state: 'unknown'});
  expect(await second.start(resource, context())).toMatchObject({kind: 'failed', untouched: true});
});

const known = ['Synchronized', 'SyncInProg', 'Split', 'Suspended', 'Partitioned', 'Failed Over'];
const anySight = fc.record({
  side: fc.constantFrom('R1', 'R2', null),
  state: fc.constantFrom(...known, 'Mixed', 'mixed', 'Invalid', 'R1 Updated', ''),
  writable: fc.constantFrom(true, false, null),
  mode: fc.constant('Synchronous'),
  devices: fc.constant([]),
});

test('no state that is not known authorises anything, and only R2 is turned', () => {
  fc.assert(
    fc.property(
      anySight,
      fc.constantFrom(...copyIntents),
      fc.boolean(),
      (sight, intent, forced) => {
        const decision = decideSrdf(sight, {intent, service: 'web', forced, ran: []});
        if (decision.kind !== 'run') return;
        expect(known).toContain(sight.state);
        if (decision.takes) expect(sight.side).toBe('R2');
        if (intent === 'update') expect(sight.side).toBe('R1');
        // Nobody has ordered to go on without the other side's data.
        if (decision.takes && !forced) expect(sight.state).toBe('Synchronized');
      },
    ),
    {numRuns: 2_000},
  );
});

test.each([
  ['Synchronized', 'ready'],
  ['SyncInProg', 'behind'],
  ['Suspended', 'not-ready'],
] as const)('the receiving side of a pair that is %s is %s', async (state, word) => {
  await set({state});
  expect((await second.ready(resource, asking(context()))).word).toBe(word);
  expect(await sent()).toEqual([]);
});

test('a split pair has diverged once each side has tracks that the other lacks', async () => {
  const seen = async (written: readonly [number, number]): Promise<boolean | undefined> => {
    await set({state: 'Split', writable: ['a', 'b'], written});
    return (await first.ready(resource, asking(context()))).copy?.isDiverged;
  };
  expect([await seen([7, 0]), await seen([7, 3])]).toEqual([undefined, true]);
});

test('a resync overwrites writes on R2 only with --force', async () => {
  await set({state: 'Split', writable: ['a', 'b'], written: [0, 3]});
  expect(await verb(first, 'update')).toEqual(naming(/^failed: /, 'ha sync resync web --force'));
  expect(await sent()).toEqual([]);
  const how = {intent: 'update', scheduled: false, dryRun: false} as const;
  await first.run(resource, context({forced: true}), how);
  expect(await sent()).toEqual(['establish']);
});

test('a start makes a write-protected disk writable, or fails', async () => {
  const flag = `${folder.path}/sys/block/sdq/ro`;
  mkdirSync(dirname(flag), {recursive: true});
  const start = async (blockdev: string): Promise<string> => {
    writeFileSync(flag, '1\n');
    return (await (await driverOn('b', blockdev)).start(resource, context())).kind;
  };
  expect(await start('exit 0')).toBe('failed');
  expect(await start(`[ "$*" = '--setrw /dev/sdq' ] && echo 0 >${flag}`)).toBe('done');
});
