/** The driver against two emulated nodes: what it orders, what it waits for, what it refuses. */

import {existsSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {HastDisk} from '../../../src/drivers/disk/hast/type.ts';
import {CaughtUp} from '../../../src/drivers/disk/hast/caught-up.ts';
import {createHastDriver} from '../../../src/drivers/disk/hast/driver.ts';
import {parseHastList} from '../../../src/drivers/disk/hast/hastctl-text.ts';
import type {ProbeOutcome, StepOutcome} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {HastPair, type HastNode} from '../../emulators/hast/pair.ts';
import {eventually} from '../../eventually.ts';
import {asking, contextFor, runOn} from '../scripts.ts';
import {naming} from '../../naming.ts';

const names = ['d1', 'd2'];

function disk(changes: Partial<HastDisk> = {}): HastDisk {
  return {
    ...baseDefaults,
    rid: resourceId('disk#1'),
    type: 'disk.hast',
    names,
    conf: pair.conf,
    workerMs: 30_000,
    startMs: 60_000,
    stopMs: 60_000,
    probeMs: 30_000,
    place: {file: 'web.conf', line: 1},
    ...changes,
  };
}

/** Two boots of a node, on a machine that has other work. */
const busy = {timeout: 90_000} as const;

let pair: HastPair;
beforeEach(async () => {
  pair = await HastPair.start({names, bytes: 131_072});
});
afterEach(() => pair.end());

function driverOf(node: HastNode, run = runOn('node1')): ReturnType<typeof createHastDriver> {
  return createHastDriver({
    node: nodeName(node),
    programs: pair.programs(node),
    hastDevices: pair.pathOf(node, 'dev'),
    lastRun: () => run,
    environment: {HA_STATE: pair.pathOf(node, '.')},
  });
}

const ready = (driver = driverOf('node2')) => driver.ready(disk(), asking(contextFor(disk())));

function act(
  node: HastNode,
  action: 'start' | 'stop',
  resource: HastDisk = disk(),
): Promise<StepOutcome> {
  return driverOf(node)[action](resource, contextFor(resource, {deadlineMs: 60_000}));
}

function probe(node: HastNode, resource: HastDisk = disk()): Promise<ProbeOutcome> {
  return driverOf(node).probe(resource, contextFor(resource, {deadlineMs: 30_000}));
}

describe('a switch of roles', () => {
  it('goes there and back, and says what it sees', async () => {
    expect(await probe('node2')).toMatchObject({
      state: 'down',
      detail: 'd1 without a role, d2 without a role',
      adrift: true,
    });
    expect(await act('node2', 'stop')).toMatchObject({kind: 'done'});
    const started = await act('node1', 'start');
    expect(started).toMatchObject({kind: 'done'});
    expect(started.detail).toMatch(/^d1 primary .*, d2 primary /);
    await eventually(async () =>
      expect((await probe('node1')).detail).toBe('d1 primary (connected), d2 primary (connected)'),
    );
    expect((await probe('node2')).state).toBe('down');
    expect(await act('node1', 'stop')).toMatchObject({kind: 'done'});
    expect(await act('node2', 'start')).toMatchObject({kind: 'done'});
    expect([(await probe('node1')).state, (await probe('node2')).state]).toEqual(['down', 'up']);
    expect(
      pair
        .events('node1')
        .filter((line) => line.startsWith('role'))
        .toSorted(),
    ).toEqual([
      'role d1 init primary',
      'role d1 primary secondary',
      'role d2 init primary',
      'role d2 primary secondary',
    ]);
  });

  it('waits for the follower of a primary that is gone', async () => {
    pair.setFaults('node2', {lingerMs: 1_500});
    await act('node2', 'stop');
    await act('node1', 'start');
    await eventually(async () => expect((await probe('node2')).detail).not.toContain('not'));
    await pair.halt('node1');
    expect(await act('node2', 'start')).toMatchObject({kind: 'done'});
    const log = pair.log('node2');
    expect(log).toContain('Device hast/d1 created.');
  });
});

describe('a start', () => {
  it('is refused while a primary elsewhere writes', async () => {
    await act('node2', 'stop');
    await act('node1', 'start');
    await eventually(async () => expect((await probe('node2')).detail).not.toContain('not'));
    const refused = await act('node2', 'start', disk({workerMs: 500}));
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming('secondary', 'hastd', 'primary'));
    expect((await probe('node1')).state).toBe('up');
  });

  it('fails where a worker dies, and can be taken back', async () => {
    pair.setFaults('node1', {dies: ['d2'], deviceDelayMs: 300});
    const failed = await act('node1', 'start');
    expect(failed).toMatchObject({kind: 'failed', code: 'degraded', detail: naming('init')});
    expect(await probe('node1')).toMatchObject({code: 'mismatch'});
    expect(await act('node1', 'stop')).toMatchObject({kind: 'done'});
    expect(await probe('node1')).toMatchObject({state: 'down'});
  });

  it('is refused where hastd does not know a resource, and says what to do', async () => {
    const refused = await act('node1', 'start', disk({names: ['d1', 'd9']}));
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toContain('d9 error 1');
    expect(existsSync(pair.pathOf('node1', 'dev/d1'))).toBe(false);
  });
});

describe('the other copy', () => {
  it('is ready while it is connected and the writer reports no lack', async () => {
    await act('node2', 'stop');
    expect((await ready()).word).toBe('not-ready');
    expect((await ready(driverOf('node2', runOn('node1', {upMs: 0})))).word).toBe('unknown');
    await act('node1', 'start');
    await eventually(async () =>
      expect(await ready()).toMatchObject({word: 'ready', copy: {writer: 'node1'}}),
    );
    expect((await ready(driverOf('node2', runOn('node1', {isAhead: true})))).word).toBe('behind');
    await pair.halt('node2');
    expect(await ready()).toMatchObject({word: 'not-ready', remedy: 'service hastd onestart'});
  });

  it('lacks something while it is away, and comes first where it is newer', busy, async () => {
    await act('node2', 'stop');
    await act('node1', 'start');
    await eventually(async () => expect(await probe('node1')).not.toHaveProperty('behind'));
    await pair.halt('node2');
    await eventually(async () =>
      expect(await probe('node1')).toMatchObject({state: 'up', behind: true}),
    );
    writeFileSync(pair.pathOf('node1', 'd1'), Buffer.alloc(131_072, 'newer'));
    await eventually(async () =>
      expect((await probe('node1')).detail).toEqual(naming('MB', 'not yet replicated')),
    );
    await pair.halt('node1');
    await pair.boot('node2');
    await act('node2', 'stop');
    const old = (deadlineMs: number): Promise<StepOutcome> =>
      driverOf('node2').start(disk(), contextFor(disk(), {deadlineMs, behind: true}));
    const alone = await old(3_000);
    expect(alone.kind).toBe('failed');
    expect(alone).toMatchObject({code: 'outdated'});
    await act('node2', 'stop');
    await pair.boot('node1');
    await act('node1', 'stop');
    expect(await old(60_000)).toMatchObject({kind: 'done'});
    await eventually(() =>
      expect(readFileSync(pair.pathOf('node2', 'd1')).toString('latin1', 0, 5)).toBe('newer'),
    );
  });

  it('has caught up until it is cut off, however much is on its way', () => {
    const caughtUp = new CaughtUp();
    const lacks = (status: 'complete' | 'degraded', dirtyBytes: number): boolean => {
      const list = `d1:\n  role: primary\n  remoteaddr: a\n  extentsize: 1\n  status: ${status}`;
      const reading = parseHastList(`${list}\n  dirty: ${dirtyBytes}\n`).get('d1')!;
      return caughtUp.lacking([{name: 'd1', reading, hasDevice: true}]).length > 0;
    };
    expect(lacks('complete', 1_000)).toBe(true);
    // The first few extents may be the rest of the synchronization.
    expect([3, 3, 1_000].map((bytes) => lacks('complete', bytes))).toEqual([true, false, false]);
    expect([lacks('degraded', 3), lacks('complete', 1_000)]).toEqual([true, true]);
    expect(lacks('complete', 0)).toBe(false);
    // Cut and joined again between two looks.
    caughtUp.heed({source: 'hast', words: ['syncstart', 'd1']});
    expect(lacks('complete', 1_000)).toBe(true);
  });
});

describe('a stop', () => {
  it('waits a limited time for asynchronous writes, which a takeover would lose', async () => {
    await act('node2', 'stop');
    const stopWith = async (queuedBytes: number): Promise<readonly string[]> => {
      await act('node1', 'start');
      await eventually(async () => expect((await ready()).word).toBe('ready'));
      for (const node of ['node1', 'node2'] as const) pair.setFaults(node, {queuedBytes});
      expect(await ready()).toMatchObject({word: 'ready', copy: {lacks: null}});
      const context = contextFor(disk(), {deadlineMs: 16_000});
      expect(await driverOf('node1').stop(disk(), context)).toMatchObject({kind: 'done'});
      return context.lines.filter((line) => line.includes('may lack'));
    };
    expect(await stopWith(0)).toEqual([]);
    expect(await stopWith(4_096)).toHaveLength(1);
  }, 90_000);

  it('is refused while something uses a device, or nobody can tell', async () => {
    await act('node1', 'start');
    pair.setTexts('node1', '/dev/hast/d1 on /data (ufs, local)', null);
    const refused = await act('node1', 'stop');
    expect(refused).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'busy',
      detail: naming('hast/d1', '/data'),
    });
    pair.setTexts('node1', '', null);
    // A program that is there and can not be run, as where no process can be made.
    writeFileSync(pair.pathOf('node1', 'zpool'), '', {mode: 0o644});
    expect(await act('node1', 'stop')).toMatchObject({kind: 'failed', untouched: true});
    expect((await probe('node1')).state).toBe('up');
  });

  it('is done where hastd does not run: nothing is primary then', async () => {
    await pair.halt('node1');
    expect(await probe('node1')).not.toHaveProperty('adrift');
    const done = await act('node1', 'stop');
    expect(done).toMatchObject({kind: 'done'});
    expect(done.detail).toContain('service hastd onestart');
  });
});

describe('a split brain', () => {
  it('is told by the hook, refuses a start, and ends when both are connected', async () => {
    const driver = driverOf('node1', runOn('node2', {upMs: null}));
    const resource = disk();
    const context = contextFor(resource, {deadlineMs: 60_000});
    const heed = (words: readonly string[]): boolean =>
      driver.heed!(resource, {source: 'hast', words});
    expect(heed(['split-brain', 'd9'])).toBe(false);
    expect(heed(['split-brain', 'd2'])).toBe(true);
    const seen = await driver.probe(resource, context);
    expect(seen).toMatchObject({state: 'down', impaired: true});
    expect(seen).not.toHaveProperty('adrift');
    expect((await ready(driver)).copy).toMatchObject({writer: 'node2', isDiverged: true});
    expect(seen).toMatchObject({code: 'diverged', detail: naming('d2', 'hastctl create d2')});
    expect(seen.detail).toContain(
      'hastctl role init d2; hastctl create d2; hastctl role secondary d2',
    );
    expect(await driver.start(resource, context)).toMatchObject({kind: 'failed', untouched: true});
    await act('node2', 'stop');
    await act('node1', 'start');
    await eventually(async () =>
      expect((await driver.probe(resource, context)).code).not.toBe('diverged'),
    );
  });
});

describe('a look', () => {
  it('reads the status of FreeBSD 9.0, which has no list', async () => {
    await act('node1', 'start');
    pair.setFaults('node1', {old: true});
    expect(await probe('node1')).toMatchObject({state: 'up'});
  });

  it('is unknown where hastd does not answer in time', async () => {
    pair.setFaults('node1', {hangs: true});
    const resource = disk();
    const seen = await driverOf('node1').probe(resource, contextFor(resource, {deadlineMs: 2_000}));
    expect(seen.state).toBe('unknown');
    expect(seen.detail).toContain('not finished within');
  });
});

describe('a disk that has failed writes', () => {
  /** The worker that has counted them is gone, and each call has a new driver, as a new daemon. */
  beforeEach(async () => {
    pair.setFaults('node2', {failedWrites: 7});
    await act('node2', 'start');
    await act('node2', 'stop');
    pair.setFaults('node2', {});
  });

  it('is not promoted until an operator removes the record', busy, async () => {
    const records = names.map((name) => pair.pathOf('node2', `hast-errors.${name}`));
    expect(await ready()).toMatchObject({word: 'not-ready', detail: naming(...records)});
    expect(await act('node2', 'start')).toMatchObject({kind: 'failed', code: 'outdated'});
    for (const record of records) rmSync(record);
    expect(await act('node2', 'start')).toMatchObject({kind: 'done'});
  });

  it('stays without a role until its copy is blank', busy, async () => {
    pair.hastctl('node2', 'role', 'init', ...names);
    expect((await probe('node2')).adrift).toBeUndefined();
    pair.hastctl('node2', 'create', ...names);
    expect((await probe('node2')).adrift).toBe(true);
    expect(existsSync(pair.pathOf('node2', 'hast-errors.d1'))).toBe(false);
  });
});
