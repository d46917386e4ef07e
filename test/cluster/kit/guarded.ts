/** What the tests of the guard share: a pair for each kind of lease, and looks at the guard. */

import {expect} from 'vitest';
import type {HoldView} from '../../../src/state/view-local-instance.ts';
import {arbitratorSection, EtcdMembers} from './etcd.ts';
import type {Pair, PairOptions} from './pair.ts';
import {askView} from './status.ts';
import {untilWitnessReady} from './witness-ready.ts';

export const leases = {
  disk: {disk: 'faulty'},
  etcd: {disk: 'none', sections: arbitratorSection('5s')},
  majority: {
    nodes: ['node1', 'node2', 'node3'],
    links: 1,
    disk: 'none',
    settings: ['no_quorum = stop'],
  },
} as const satisfies Readonly<Record<string, PairOptions>>;

export type Lease = keyof typeof leases;

/** For tests of the stop at the end of a lease. */
export const neverSuspended = {defaults: ['suspend_timeout = 0']} as const;

/** A suspended service keeps its lock, so a second owner must be noticed in another way. */
export const pulsing = {behaviour: {hasPulse: true}} as const;

const address = '10.50.0.100';
export const addressResource = ['[ip#2]', `ipname = ${address}`, 'ipdev = eth0', 'netmask = 24'];

export async function hasAddress(pair: Pair, name: string): Promise<boolean> {
  return (await pair.node(name).must(['ip', '-o', 'address'])).includes(` ${address}/`);
}

/** How the guard of node1 holds the service, or null if it does not. */
export async function holdOf(pair: Pair): Promise<HoldView | null> {
  const {services} = await askView(pair.node('node1'));
  return services[0]?.instances.find(({node}) => node === 'node1')?.local?.hold ?? null;
}

/**
 * Starts the daemons, and waits until node1 runs the service and its guard can end all of it but
 * the resources `loose`.
 */
export async function runGuarded(
  pair: Pair,
  {lease = 'disk', loose = []}: {readonly lease?: Lease; readonly loose?: readonly string[]} = {},
): Promise<void> {
  if (lease === 'etcd') await EtcdMembers.start(pair.cluster);
  const names = pair.cluster.nodes.map(({name}) => name);
  await pair.start();
  await pair.untilRuns('node1', ...names.slice(1));
  if (lease === 'etcd') await untilWitnessReady(pair);
  await expect.poll(async () => (await holdOf(pair))?.loose).toEqual(loose);
}

/** node1 keeps its daemon, and loses every way to renew its lease. */
export async function cutOff(pair: Pair, lease: Lease = 'disk'): Promise<void> {
  if (lease === 'disk') pair.cluster.disk.fail('node1');
  await pair.cluster.network.isolate('node1');
}

/** node2 starts the service, and finds that it has ended on node1. */
export async function expectTakeover(pair: Pair): Promise<void> {
  await pair.untilState('node2', 'STARTED');
  expect(pair.conflicts()).toEqual([]);
  expect(pair.starts()).toEqual(['node1', 'node2']);
}

/** node1 has suspended the service, and none of it has run since another node started it. */
export async function expectSuspended(pair: Pair): Promise<void> {
  expect((await holdOf(pair))?.suspended).toBe(true);
  expect(pair.conflicts()).toEqual([]);
}

/** The reasons of the records about the guard in the journal of node1. */
export async function guardDeeds(pair: Pair): Promise<readonly string[]> {
  return (await pair.journal('node1'))
    .filter(({kind, cause}) => kind === 'daemon' && cause.reason.startsWith('guard-'))
    .map(({cause}) => cause.reason);
}

export async function killDaemon(pair: Pair): Promise<void> {
  pair.daemon('node1').signal('SIGKILL');
  await pair.daemon('node1').ended;
}

/** The pids of the guards of node1, as the host numbers them. */
export const guardsOf = (pair: Pair): readonly number[] => pair.node('node1').pidsOf('ha-guard');

/**
 * A guard without a daemon ends when it holds no deadline, and leaves no stop helper and no socket.
 */
export async function untilGuardEnds(pair: Pair): Promise<void> {
  const node = pair.node('node1');
  await expect.poll(() => [...guardsOf(pair), ...node.pidsOf('ha-stop-helper')]).toEqual([]);
  expect(await node.must(['find', '/run/ha', '-name', 'guard.*'])).toBe('');
}
