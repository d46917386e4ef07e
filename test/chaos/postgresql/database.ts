/** The service `db` of the recipe on machines with their own disks, and its clients. */

import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {Machine, type Equip} from '../../recipes/kit/machine.ts';
import {untilReady} from '../../recipes/kit/ready.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import type {FaultyMedium} from '../medium/faulty-medium.ts';
import {Clients, psql} from './clients.ts';
import type {Blocks} from './set-up.ts';

export const serviceAddress = '10.50.0.100';
export const dataFolder = '/var/lib/postgresql/15/main';
export const equipment = {disk: 'none', bmcs: true} as const;

export interface Database {
  readonly cluster: Cluster;
  readonly machines: readonly Machine[];
  readonly clients: Clients;
  /** Set if the lease is in a medium that misbehaves. */
  readonly medium?: FaultyMedium;
}

export interface Roles {
  readonly primary: Machine;
  readonly standby: Machine;
}

/** Beside the daemon's log, where a failed test finds it, also of a machine that is off. */
const keepLog = `setsid tail -s 0.2 -n 0 -F /var/log/postgresql/postgresql-15-main.log \\
  >>/run/logs/postgresql.log 2>/dev/null </dev/null &`;

/** A power cut loses the cache of the node, never that of the host: no need to flush that. */
const noFlush = 'mount -o remount,nobarrier /run/vda';

/** A script that the next boot runs once, before the daemon starts. */
export const atBoot = '/root/at-boot';
const runAtBoot = `[ ! -e ${atBoot} ] || { sh -e ${atBoot}; rm ${atBoot}; sync -f /run/vda; }`;

interface SetUpOptions {
  readonly pauseMs?: number;
  readonly equip?: Equip;
}

export async function setUp(
  cluster: Cluster,
  blocks: Blocks,
  {pauseMs = 50, equip}: SetUpOptions = {},
): Promise<Database> {
  const setup = [keepLog, noFlush, runAtBoot];
  const machines = await Machine.install(cluster, {}, {setup, equip});
  // A folder that shows through from the host could not be renamed in one step.
  await machines[0]!.type(`cd ${dataFolder}/..; mv main own; mv own main`);
  await typeBlocks(machines, blocks);
  await untilReady(machines, 'db');
  return {cluster, machines, clients: await Clients.start(cluster, serviceAddress, pauseMs)};
}

/** Waits until all nodes say OK, and commits are confirmed. */
export async function untilWell({machines, clients}: Database): Promise<Roles> {
  await clients.served();
  const primary = await untilReady(machines, 'db');
  return {primary, standby: machines.find((one) => one !== primary)!};
}

export const faultsOf = async ({clients}: Database): Promise<readonly string[]> => [
  ...(await clients.lost(serviceAddress)),
  ...clients.overlaps(),
];

/** As the superuser. */
export async function sql({node}: Machine, input: string): Promise<string> {
  return (await node.must(['runuser', '-u', 'postgres', '--', ...psql], {input})).trim();
}

/**
 * The cables go first: the kernel outlives the node, and would close its connections. It would also
 * go on answering for the service address once the network is healed, so that address is removed.
 * Packets that wait for an ARP reply are dropped, because a dead node must send no late heartbeat.
 */
export async function cutPower({network}: Cluster, machine: Machine): Promise<void> {
  await machine.node.freeze();
  await network.cut(machine.name);
  await machine.powerOff();
  const inNode = ['ip', '-n', network.namespaceOf(machine.name)];
  await must([...inNode, 'addr', 'flush', 'to', serviceAddress]);
  await must([...inNode, 'neigh', 'flush', 'all']);
}

/** A paused machine answers no ARP request, unlike the kernel of a frozen node. */
export async function setArp({network}: Cluster, {name}: Machine, isOn: boolean): Promise<void> {
  const write = `echo ${isOn ? 0 : 8} >/proc/sys/net/ipv4/conf/all/arp_ignore`;
  await must(['ip', 'netns', 'exec', network.namespaceOf(name), 'sh', '-c', write]);
}

/** Only PostgreSQL on the other nodes no longer reaches that of this one, until `unblock`. */
export async function block({node}: Machine, how = 'drop', links = [0, 1]): Promise<void> {
  const ranges = links.map((link) => `10.50.${link}.1-10.50.${link}.3`);
  const rule = `iifname != lo ip saddr {${ranges.join()}} tcp dport 5432 ${how}`;
  const input = `table inet blocked { chain in { type filter hook input priority 0; ${rule}; }; }`;
  await node.must(['nft', '-f', '-'], {input});
}

export async function unblock({node}: Machine): Promise<void> {
  await node.must(['nft', 'add table inet blocked; delete table inet blocked']);
}

export async function untilSql(machine: Machine, query: string, wanted = 't'): Promise<void> {
  await waitFor(`${query} is ${wanted} on ${machine.name}`, async () => {
    const found = await sql(machine, query);
    if (found !== wanted) throw new Error(found);
    return true;
  });
}
