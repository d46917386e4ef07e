/** Two emulated FreeBSD machines for a test, empty or set up as the recipe says. */

import {expect} from 'vitest';
import type {Cluster, ClusterOptions} from '../../cluster/harness/cluster.ts';
import {clusterTest} from '../../cluster/harness/cluster-test.ts';
import {Board} from '../../emulators/freebsd/board.ts';
import {freebsdBoot, type Hardware} from '../../emulators/freebsd/boot.ts';
import {recipeBlocks} from './blocks.ts';
import type {Traffic} from './client.ts';
import {Machine, type Disks} from './machine.ts';
import {untilReady} from './ready.ts';
import {typeBlocks} from './type-blocks.ts';

const ask = 'redis-cli -e -h 10.50.0.100 -a secret --no-auth-warning'.split(' ');

/** What a client of the recipe's service does. */
export const redisTraffic: Traffic = {
  write: (number) => [...ask, 'rpush', 'numbers', String(number)],
  read: [...ask, 'lrange', 'numbers', '0', '-1'],
};

/** Fails if the daemons, the guards or `ha` have reached for a part of Linux. */
export function expectNothingOfLinux({nodes}: Cluster): void {
  const logs = nodes.flatMap((node) => node.logs()).filter(({name}) => name === 'reached.log');
  const reached = new Set(logs.flatMap(({text}) => text.trimEnd().split('\n')));
  expect([...reached], 'reached for on FreeBSD').toEqual([]);
}

interface Options extends Hardware, Pick<ClusterOptions, 'nodes' | 'links'> {
  /** Disks that both machines see. */
  readonly shared?: Disks;
  /** Further lines of sh at the end of each boot. */
  readonly boot?: readonly string[];
}

const boards = new WeakMap<Machine, Board>();

/** What resets a machine of a `freebsdTest`. */
export const boardOf = (machine: Machine): Board => boards.get(machine)!;

/** A test on two empty machines with management controllers. */
export function freebsdTest(
  title: string,
  {nodes, links = 2, shared = {}, boot = [], ...hardware}: Options,
  body: (machines: readonly Machine[], cluster: Cluster) => Promise<void>,
): void {
  clusterTest(title, {bmcs: true, disk: 'none', links, ...(nodes && {nodes})}, async (cluster) => {
    const setup = [...freebsdBoot(hardware), ...boot];
    const machines = await Machine.install(cluster, shared, {setup});
    for (const machine of machines) boards.set(machine, new Board(machine));
    try {
      await body(machines, cluster);
    } finally {
      await Promise.all(machines.map((machine) => boardOf(machine).close()));
    }
    expectNothingOfLinux(cluster);
  });
}

/**
 * Types the recipe, and waits until its service `cache` can be taken over. `change` may rewrite
 * each block.
 */
export async function setUpRecipe(
  machines: readonly Machine[],
  change: (text: string) => string = (text) => text,
): Promise<{readonly active: Machine; readonly standby: Machine}> {
  const blocks = recipeBlocks('freebsd-hast')
    .filter(({section}) => section === 'Set up')
    .map((block) => ({...block, text: change(block.text)}));
  await typeBlocks(machines, blocks);
  const active = await untilReady(machines, 'cache');
  return {active, standby: machines.find((one) => one !== active)!};
}
