/** The driver of DRBD against two hosts with the real drbdadm: what it orders, what it refuses. */

import {mkdir, writeFile} from 'node:fs/promises';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {DrbdDisk} from '../../../src/drivers/disk/drbd/type.ts';
import {createDrbdDriver, outdate} from '../../../src/drivers/disk/drbd/driver.ts';
import type {DriverContext, ProbeOutcome, StepOutcome} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {DrbdPair, type DrbdNode} from '../../emulators/drbd/pair.ts';
import {eventually} from '../../eventually.ts';
import {asking, contextFor, makeFolder, runOn, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';
import {actOf} from '../../../src/drivers/kit/act.ts';

const canEmulate = process.getuid?.() === 0;

const disk: DrbdDisk = {
  ...baseDefaults,
  rid: resourceId('disk#1'),
  type: 'disk.drbd',
  name: 'r0',
  connectMs: 0,
  autoTakeover: true,
  startMs: 60_000,
  stopMs: 60_000,
  probeMs: 30_000,
  place: {file: 'web.conf', line: 1},
};

/** The other node is alive, and said that it has stopped. */
const agreed = {proof: 'P4'} as const;
/** The other node was proved to be out. */
const alone = {proof: 'P3', gone: [nodeName('node1')]} as const;

let folder: Folder;
let pair: DrbdPair;
beforeEach(async () => {
  folder = await makeFolder();
  pair = await DrbdPair.start(folder);
  // The kernel that has the module.
  await mkdir(`${folder.path}/sys/module/drbd`, {recursive: true});
  await haveVersion('9.2.8');
});
afterEach(async () => {
  await pair.end();
  await folder.remove();
});

function haveVersion(version: string): Promise<void> {
  return writeFile(`${folder.path}/sys/module/drbd/version`, `${version}\n`);
}

type Told = Partial<DriverContext> & {readonly connectMs?: number};
type Acted = StepOutcome & {readonly lines: readonly string[]};

function driverOf(node: DrbdNode, run = runOn('node1')): ReturnType<typeof createDrbdDriver> {
  return createDrbdDriver({
    node: nodeName(node),
    programs: pair.programs.get(node)!,
    root: folder.path,
    lastRun: () => run,
  });
}

async function act(node: DrbdNode, action: 'start' | 'stop', told: Told = {}): Promise<Acted> {
  const {connectMs = disk.connectMs, ...grounds} = told;
  const context = contextFor(disk, {deadlineMs: 60_000, ...grounds});
  return {...(await driverOf(node)[action]({...disk, connectMs}, context)), lines: context.lines};
}

function probe(node: DrbdNode, told: Told = {}): Promise<ProbeOutcome> {
  return driverOf(node).probe(disk, contextFor(disk, {deadlineMs: 30_000, ...told}));
}

const ready = (driver = driverOf('node2')) => driver.ready(disk, asking(contextFor(disk)));

/** As each passive node does after a boot. */
async function settle(...nodes: readonly DrbdNode[]): Promise<void> {
  for (const node of nodes) {
    const {kind, detail} = await act(node, 'stop');
    expect(`${kind}: ${detail}`).toMatch(/^done: /);
  }
}

describe.skipIf(!canEmulate)('a disk of DRBD', {timeout: 120_000}, () => {
  it('follows after a boot, is promoted, and goes there and back', async () => {
    expect(await probe('node2')).toMatchSnapshot({state: 'down', adrift: true});
    await settle('node2');
    const started = await act('node1', 'start', agreed);
    expect(started.kind).toBe('done');
    const commands = started.lines.filter((line) => line.startsWith('drbdadm '));
    expect(commands).toEqual(['drbdadm up r0', 'drbdadm primary r0']);
    const [one, two] = [await probe('node1'), await probe('node2')];
    expect(one).toMatchObject({
      state: 'up',
      detail: 'r0 Primary, UpToDate; node2 Secondary, UpToDate',
    });
    expect(two).toMatchObject({
      state: 'down',
      detail: 'r0 Secondary, UpToDate; node1 Primary, UpToDate',
    });
    for (const seen of [one, two]) {
      for (const flag of ['impaired', 'adrift', 'severed']) expect(seen).not.toHaveProperty(flag);
    }
    const refused = await act('node2', 'start', agreed);
    expect(refused).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'held-elsewhere',
      detail: naming('node1', /^gave up/),
    });
    await settle('node1');
    expect(await act('node2', 'start', agreed)).toMatchObject({kind: 'done'});
  });

  it('does not need a tiebreaker, nor a copy where the service never runs', async () => {
    const tie = {name: 'tie', isClient: true, isNear: false};
    const third = {name: 'node3', isClient: false, isNear: false};
    pair.kernels.thirds.push(tie, third);
    await settle('node1');
    expect(await act('node2', 'start', agreed)).toMatchObject({kind: 'done'});
    third.isNear = true;
    expect(await probe('node2')).not.toHaveProperty('impaired');
    const name = (host: string) => ({name: host, context: contextFor(disk, {deadlineMs: 30_000})});
    const host = {
      node: nodeName('node2'),
      programs: pair.programs.get('node2')!,
      root: folder.path,
    };
    const parts = ['tie', 'node3', 'node1'].map((one) =>
      createDrbdDriver(host).copyPart(disk, name(one)),
    );
    expect(await Promise.all(parts)).toEqual(['client', 'replica', 'node']);
    // The primary dies: they are no reason to wait, and no copy that follows.
    pair.kernels.off.add('node2');
    expect(await probe('node1')).toMatchObject({severed: true});
    expect(await act('node1', 'start', {...alone, gone: [nodeName('node2')]})).toMatchObject({
      kind: 'done',
    });
  });

  it('is asked for text where the kernel has DRBD 8.4', async () => {
    await settle('node2');
    const nine = await probe('node2');
    pair.kernels.isEight = true;
    expect((await probe('node2')).detail).toContain("unrecognized option '--json'");
    await haveVersion('8.4.11');
    expect(await probe('node2')).toEqual(nine);
  });

  it('is set up whole, also by an order that is cancelled in the middle', async () => {
    const cancel = new AbortController();
    const stopping = act('node2', 'stop', {signal: cancel.signal});
    await eventually(() => expect(pair.kernels.resources.has('node2')).toBe(true));
    cancel.abort();
    await stopping;
    expect(pair.kernels.resources.get('node2')).toMatchObject({
      attached: true,
      connection: 'Connecting',
    });
  });

  it('is promoted alone only where the other node is proved to be out', async () => {
    await settle('node1', 'node2');
    pair.kernels.off.add('node1');
    const unproved = await act('node2', 'start', {...alone, proof: 'P2'});
    expect(unproved).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'no-proof',
      detail: naming('node1'),
    });
    const alive = await act('node2', 'start', agreed);
    expect(alive).toMatchObject({code: 'outdated', detail: naming('node1')});
    expect(await act('node2', 'start', alone)).toMatchObject({kind: 'done'});
    const seen = await probe('node2');
    expect(seen).toMatchObject({state: 'up', impaired: true});
  });

  it.each([
    ['', 'not-ready', 'failed'],
    ['protocol A; fencing resource-and-stonith;', 'ready', 'done'],
  ])('is taken over without consent only with the handler: %j', async (net, word, kind) => {
    await pair.end();
    pair = await DrbdPair.start(folder, {net, fencePeer: 'exit 7; ha hook drbd fence-peer'});
    const {autoTakeover: _, ...plain} = disk;
    const start = (node: DrbdNode, told: Told) =>
      driverOf(node).start(plain, contextFor(plain, {deadlineMs: 60_000, ...told}));
    await settle('node1', 'node2');
    // A switchover needs no consent, because the replicas are connected.
    expect((await start('node2', agreed)).kind).toBe('done');
    await settle('node2');
    await start('node1', agreed);
    const found = await driverOf('node2').ready(plain, asking(contextFor(plain)));
    const loss = net === '' ? {isMendedByMove: true} : {copy: {lacks: null}};
    expect(found).toMatchObject({word, ...loss});
    pair.kernels.off.add('node1');
    expect((await start('node2', alone)).kind).toBe(kind);
    expect((await start('node2', {...alone, forced: true})).kind).toBe('done');
  });

  it('is forced past a copy that nobody can mark as old, once its node is out', async () => {
    await pair.end();
    pair = await DrbdPair.start(folder, {net: 'fencing resource-only;'});
    await settle('node1', 'node2');
    pair.kernels.off.add('node1');
    const started = await act('node2', 'start', alone);
    expect(started.kind).toBe('done');
    expect(started.lines.join('\n')).toMatch(/promoted by force\ndrbdadm primary --force r0/);
  });

  it('asks before it goes on alone, and freezes what is written until then', async () => {
    await pair.end();
    const answer = `${folder.path}/answer`;
    const asked = `echo $DRBD_RESOURCE $DRBD_NODE_ID_1 >>${answer}.asked`;
    const fencePeer = `${asked}; exit $(cat ${answer})`;
    pair = await DrbdPair.start(folder, {net: 'fencing resource-and-stonith;', fencePeer});
    await settle('node1', 'node2');
    await act('node1', 'start', agreed);
    await folder.file('answer', '1');
    pair.kernels.isCut = true;
    const frozen = await probe('node1');
    await eventually(async () => expect(await folder.read('answer.asked')).toBe('r0 node2\n'));
    expect(frozen.state).toBe('unknown');
    expect(frozen.detail).toContain('its I/O is suspended (fencing)');

    // Its node is proved to be out: nobody needs force.
    pair.kernels.off.add('node1');
    await folder.file('answer', '7');
    const started = await act('node2', 'start', alone);
    expect(started.kind).toBe('done');
    expect(started.lines).not.toContain('drbdadm primary --force r0');
  });

  it('is marked as old for another node that writes on, but not where it is written', async () => {
    const mark = async (node: DrbdNode): Promise<unknown> => {
      const host = {node: nodeName(node), programs: pair.programs.get(node)!, root: folder.path};
      return (await outdate(actOf(host, disk, contextFor(disk, {deadlineMs: 30_000})))).fate;
    };
    await settle('node1', 'node2');
    await act('node1', 'start', agreed);
    expect(await mark('node2')).toBeNull();
    pair.kernels.isCut = true;
    expect([await mark('node2'), await mark('node1')]).toEqual(['outdated', 'primary']);
    pair.setDisk('node2', {state: 'Inconsistent', alone: false});
    expect(await mark('node2')).toBe('inconsistent');
  });

  it('that is old after its writer went on alone is not promoted but by order', async () => {
    await settle('node2');
    await act('node1', 'start', agreed);
    pair.kernels.isCut = true;
    expect(await probe('node2')).toMatchObject({state: 'down', severed: true});
    expect(await act('node2', 'stop', {stale: true})).toMatchObject({kind: 'done'});
    expect(await probe('node2')).not.toHaveProperty('severed');
    pair.kernels.off.add('node1');
    const refused = await act('node2', 'start', alone);
    expect(refused).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'outdated',
      detail: naming('volume 0', 'r0', 'Outdated'),
    });
    expect(refused.detail).not.toContain('gave up after');
    expect(await act('node2', 'start', {...alone, forced: true})).toMatchObject({
      kind: 'done',
    });
  });

  it('whose copies were both written alone needs a person, and says how', async () => {
    await settle('node1', 'node2');
    pair.kernels.isCut = true;
    const forced = {...agreed, forced: true};
    for (const node of ['node1', 'node2'] as const) {
      expect(await act(node, 'start', forced)).toMatchObject({kind: 'done'});
      await settle(node);
    }
    pair.kernels.isCut = false;
    const refused = await act('node1', 'start', alone);
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toContain('drbdadm connect --discard-my-data r0');
    expect((await probe('node1')).detail).toContain('not connected (StandAlone)');
    const driver = driverOf('node1', runOn('node2', {upMs: null}));
    expect(await ready(driver)).toMatchObject({word: 'not-ready', copy: {writer: 'node2'}});
    driver.heed!(disk, {source: 'drbd', words: ['split-brain', 'r0']});
    expect((await ready(driver)).copy).toMatchObject({writer: 'node2', isDiverged: true});
  });

  it('is ready while it follows, behind in a resync, and not ready when cut off', async () => {
    expect(await ready()).toMatchObject({word: 'not-ready', remedy: 'drbdadm up r0'});
    await settle('node1', 'node2');
    await act('node1', 'start', agreed);
    expect(await ready()).toMatchObject({word: 'ready', copy: {writer: 'node1', isWhole: true}});
    pair.kernels.isCut = true;
    expect(await ready()).toMatchObject({word: 'not-ready', copy: {isWhole: true}});
    for (const upMs of [null, 0]) {
      expect((await ready(driverOf('node2', runOn('node1', {upMs})))).word).toBe('unknown');
    }
    pair.setDisk('node2', {state: 'Inconsistent', alone: false});
    expect(await ready()).toMatchObject({word: 'not-ready', copy: {isWhole: false}});
    expect(await act('node2', 'start', alone)).toMatchObject({kind: 'failed', code: 'degraded'});
    pair.kernels.isCut = false;
    pair.kernels.syncLooks = 1_000;
    const {word, copy} = await ready();
    expect(word).toBe('behind');
    expect(copy?.lacks?.bytes).toBeGreaterThan(0);
  });

  it('waits for a short resync, and not for ever', async () => {
    await settle('node1', 'node2');
    pair.setDisk('node2', {state: 'Outdated', alone: false});
    pair.boot('node2');
    pair.kernels.syncLooks = 3;
    const patient = {...agreed, connectMs: 50_000};
    expect(await act('node2', 'start', patient)).toMatchObject({kind: 'done'});
    await settle('node2');
    pair.setDisk('node2', {state: 'Outdated', alone: false});
    pair.boot('node2');
    pair.kernels.syncLooks = 1_000;
    const late = await act('node2', 'start', agreed);
    expect(late).toMatchObject({kind: 'failed', untouched: true});
    expect(late.detail).toMatch(/gave up after .*: volume 0 of r0 is being synchronized, 12.34%/);
  });

  it('stays primary while something has it open, and is unknown where DRBD hangs', async () => {
    await settle('node2');
    await act('node1', 'start', agreed);
    pair.kernels.held.add('node1');
    const held = await act('node1', 'stop');
    expect(held.kind).toBe('failed');
    expect(held).toMatchObject({code: 'busy', detail: naming('drbdadm secondary r0')});
    expect((await probe('node1')).state).toBe('up');
    pair.kernels.hung.add('node1');
    const hung = await probe('node1', {deadlineMs: 2_000});
    expect(hung.state).toBe('unknown');
    expect(hung.detail).toContain('not finished within');
  });
});
