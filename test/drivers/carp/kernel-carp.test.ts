/** The driver against two emulated hosts of FreeBSD, in both generations of its CARP. */

import {execFileSync} from 'node:child_process';
import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import type {CarpResource} from '../../../src/drivers/ip/carp/type.ts';
import {createCarpDriver} from '../../../src/drivers/ip/carp/driver.ts';
import type {ProbeOutcome, StepOutcome} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {Member, Segment} from '../../emulators/carp/segment.ts';
import {quickNode} from '../../quick-node.ts';
import {askReady, contextFor, makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';
import {carpResource} from './resource.ts';

const emulator = join(import.meta.dirname, '../../emulators/carp/host.ts');
const member = {advbase: 1, demotion: 0, preempt: false, isCut: false} as const;

let folder: Folder;
let file = '';

/** As both come out of rc.conf: node1 was elected, and nobody has ordered anything. */
beforeEach(async () => {
  folder = await makeFolder();
  file = join(folder.path, 'segment.json');
  const nowMs = Date.now();
  const members: Record<string, Member> = {
    node1: {...member, state: 'MASTER', advskew: 0, dueMs: nowMs},
    node2: {...member, state: 'BACKUP', advskew: 100, dueMs: nowMs + 3_390},
  };
  writeFileSync(file, JSON.stringify({nowMs, members, events: []} satisfies Segment));
});
afterEach(() => folder.remove());

function change(work: (segment: Segment) => void): void {
  const segment = JSON.parse(readFileSync(file, 'utf8')) as Segment;
  work(segment);
  writeFileSync(file, JSON.stringify(segment));
}

async function driverOf(node: string): Promise<ReturnType<typeof createCarpDriver>> {
  const shim = (program: string): Promise<string> => {
    const words = quickNode(emulator, file, node, program).join(' ');
    return folder.script(`${program}-${node}`, `exec flock ${file}.lock ${words} "$@"`);
  };
  const programs = {ifconfig: await shim('ifconfig'), sysctl: await shim('sysctl')};
  return createCarpDriver({node: nodeName(node), platform: 'freebsd', programs});
}

async function probe(node: string, resource = carpResource()): Promise<ProbeOutcome> {
  return (await driverOf(node)).probe(resource, contextFor(resource, {deadlineMs: 10_000}));
}

async function act(
  node: string,
  action: 'start' | 'stop',
  {deadlineMs = 10_000, ...changes}: Partial<CarpResource> & {deadlineMs?: number} = {},
): Promise<StepOutcome> {
  const resource = carpResource(changes);
  return (await driverOf(node))[action](resource, contextFor(resource, {deadlineMs}));
}

describe('CARP of the kernel', () => {
  it('keeps a unicast peer through a start and a stop', async () => {
    change(({members}) => (members['node1']!.peer = '10.0.0.2'));
    for (const action of ['start', 'stop'] as const) {
      expect((await act('node1', action)).kind).toBe('done');
      change(({members}) => expect(members['node1']!.peer).toBe('10.0.0.2'));
    }
  });

  it('answers where it was ordered to, whoever was elected', async () => {
    expect(await probe('node1')).toMatchObject({
      state: 'down',
      adrift: true,
      elected: true,
    });
    expect((await probe('node2')).elected).toBeUndefined();
    expect(await act('node1', 'stop')).toMatchObject({kind: 'done'});
    expect(await act('node2', 'stop')).toMatchObject({kind: 'done'});
    expect(await act('node2', 'start')).toMatchObject({
      kind: 'done',
      detail: naming('10.0.0.10', 'MASTER', 'vhid 1', 'em0', 'advskew 1'),
    });
    expect([(await probe('node1')).state, (await probe('node2')).state]).toEqual(['down', 'up']);
    await act('node2', 'stop');
    expect(await act('node1', 'start')).toMatchObject({kind: 'done'});
    expect([(await probe('node1')).state, (await probe('node2')).state]).toEqual(['up', 'down']);
  });

  it('is made the backup by the guard', async () => {
    await act('node2', 'stop');
    await act('node1', 'start');
    const resource = carpResource();
    const killTarget = await (await driverOf('node1')).killTarget?.(resource, contextFor(resource));
    expect(killTarget?.isWhole).toBe(true);
    for (const [program = '', ...words] of killTarget?.commands ?? []) execFileSync(program, words);
    expect((await probe('node1')).state).toBe('down');
  });

  it('takes an election for no order when the other host dies', async () => {
    await act('node2', 'stop');
    await act('node1', 'start');
    change(({members}) => {
      members['node1']!.isCut = true;
      members['node2']!.dueMs = 0;
    });
    const seen = await probe('node2');
    expect(seen.state).toBe('down');
    expect(seen.adrift).toBeUndefined();
    expect(seen.detail).toMatchSnapshot();
  });

  it('shows a demotion that somebody has left behind', async () => {
    await act('node2', 'stop');
    change(({members}) => (members['node1']!.demotion = 240));
    await act('node1', 'start');
    const seen = await probe('node1');
    expect(seen).toMatchObject({state: 'up', impaired: true});
    expect(seen.detail).toContain('is lowered by 240 (net.inet.carp.demotion)');
  });

  it('refuses a start without carrier, and can be stopped', async () => {
    change(({members}) => (members['node1']!.state = 'INIT'));
    const started = await act('node1', 'start', {deadlineMs: 600_000});
    expect(started).toMatchObject({kind: 'failed', detail: naming('carrier')});
    expect(await act('node1', 'stop')).toMatchObject({kind: 'done'});
  });

  it('asks for preemption, and needs no restart when its link is lost', async () => {
    await act('node1', 'start');
    const advice = naming('net.inet.carp.preempt=1');
    expect(await probe('node1')).toMatchObject({state: 'up', impaired: true, detail: advice});
    change(({members}) => (members['node1']!.preempt = true));
    expect((await probe('node1')).impaired).toBeUndefined();
    change(({members}) => (members['node1']!.state = 'INIT'));
    expect(await probe('node1')).toMatchObject({state: 'up', detail: naming('carrier')});
  });

  it('is ready only with its group, and with carrier', async () => {
    const driver = await driverOf('node2');
    expect((await askReady(driver, carpResource())).word).toBe('ready');
    expect((await askReady(driver, carpResource({vhid: 99}))).word).toBe('not-ready');
    change(({members}) => (members['node2']!.state = 'INIT'));
    expect((await askReady(driver, carpResource())).word).toBe('not-ready');
  });

  it('needs preempt before FreeBSD 10, and says so', async () => {
    await act('node1', 'stop', {device: 'carp0'});
    const alone = await act('node2', 'start', {device: 'carp0', deadlineMs: 6_000});
    expect(alone).toMatchObject({code: 'timed-out', detail: naming('net.inet.carp.preempt')});
    change(({members}) => (members['node2']!.preempt = true));
    expect(await act('node2', 'start', {device: 'carp0'})).toMatchObject({kind: 'done'});
  });
});
