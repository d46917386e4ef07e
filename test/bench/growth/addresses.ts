/**
 * The processor time of two nodes in namespaces with 100 services, and with as many as are allowed.
 * Each service has an address, and a check of HTTP that a small server on each node answers.
 */

import {randomBytes} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {servicesMax} from '../../../src/base/common/limits.ts';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import type {ClusterNode, NodeProcess} from '../../cluster/harness/node.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {figure, row, type Row} from '../measure.ts';
import {usedMsOf} from './cluster.ts';

const counts = [100, servicesMax] as const;
const port = 8_080;
const patienceMs = 180_000;
/** Each phase may cost so many times as much as with 100 services. Null means no target. */
const phases = {'start of the daemon': 12, 'idle': 10, 'planned switch': 12, 'takeover': null};
type Costs = Record<keyof typeof phases, number>;

/** Without `damping` and `hold_down` the services may move twice in a row. */
const clusterConf = `[cluster]
nodes = node1 node2
damping = 0
hold_down = 0
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
`;

const addressOf = (index: number): string => `10.51.${1 + (index >> 7)}.${1 + (index & 127)}`;

const serviceConf = (index: number): string => `[DEFAULT]
nodes = node1 node2
class = address
[ip#1]
ipname = ${addressOf(index)}
ipdev = eth0
[track#1]
check_url = http://127.0.0.1:${port}/
interval = 10s
`;

export async function addressRows(idleMs: number): Promise<readonly Row[]> {
  const obstacle = clusterObstacle();
  if (obstacle !== null) {
    process.stderr.write(`bench: no addresses were measured: ${obstacle}\n`);
    return [];
  }
  const all: Costs[] = [];
  for (const count of counts) {
    process.stderr.write(`bench: ${count} addresses ...\n`);
    const cluster = await startCluster({disk: 'none'});
    try {
      all.push(await costsOf(cluster, count, idleMs));
    } finally {
      await cluster.close();
    }
  }
  return ratioRows(all);
}

function ratioRows(all: readonly Costs[]): readonly Row[] {
  return Object.entries(phases).map(([what, atMost]) => {
    const [few = 0, many = 0] = all.map((costs) => costs[what as keyof Costs]);
    const at = `${figure(counts[1])} addresses and checks against ${counts[0]}`;
    const beside = `${figure(few)}, ${figure(many)} ms`;
    return row({what, at, value: many / few, unit: 'x', beside, ...(atMost !== null && {atMost})});
  });
}

async function costsOf(cluster: Cluster, count: number, idleMs: number): Promise<Costs> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  const servers = await prepare(cluster, count);
  const usedMs = (nodes: readonly ClusterNode[]): number =>
    nodes
      .flatMap((node) => readFileSync(node.processesFile, 'utf8').split('\n').map(Number))
      .filter((pid) => pid > 0 && !servers.includes(pid))
      .reduce((sum, pid) => sum + usedMsOf(pid, {withChildren: true}), 0);
  const cost = async (nodes: ClusterNode[], work: () => Promise<unknown>): Promise<number> => {
    const beforeMs = usedMs(nodes);
    await work();
    return usedMs(nodes) - beforeMs;
  };
  const daemons: NodeProcess[] = [];
  const startOn = async (node: ClusterNode): Promise<unknown> =>
    daemons.push(await node.start(['setsid', 'ha', 'daemon'], 'daemon'));
  // The log tells it. To ask the daemon would add to what is measured.
  const untilStarted = (at: number, total: number): Promise<unknown> =>
    slowly(`${total} starts`, () => daemons[at]!.output().split('-> STARTED').length > total);
  const untilReady = (node: ClusterNode): Promise<unknown> =>
    slowly('a takeover is possible', async () => {
      await sleep(2_000);
      return (await node.exec(['ha', 'status'])).stdout.includes('takeover possible');
    });

  const start = await cost([node1], () => startOn(node1).then(() => untilStarted(0, count)));
  await startOn(node2);
  await untilReady(node1);
  const idle = await cost([node1], () => sleep(idleMs));
  const planned = await cost([node1, node2], async () => {
    await node1.must(['ha', 'drain', 'node1'], {deadlineMs: patienceMs});
    await untilStarted(1, count);
  });
  await node1.must(['ha', 'undrain', 'node1']);
  await untilReady(node2);
  // The cables first: the kernel of a node that is off would still answer for its addresses.
  await cluster.network.cut('node2');
  await node2.powerOff();
  const takeover = await cost([node1], () => untilStarted(0, 2 * count));
  return {'start of the daemon': start, idle, 'planned switch': planned, takeover};
}

/** node1 has the addresses already, so its daemon adopts them. Returns the pids of the servers. */
async function prepare(cluster: Cluster, count: number): Promise<readonly number[]> {
  const indexes = Array.from({length: count}, (_, index) => index);
  const files = {
    'secret.key': `1 ${randomBytes(32).toString('hex')}\n`,
    'cluster.conf': clusterConf,
    ...Object.fromEntries(indexes.map((index) => [`s${index}.conf`, serviceConf(index)])),
  };
  const servers: number[] = [];
  for (const node of cluster.nodes) {
    node.configure(files);
    const own = [`10.51.0.${node.number}`, ...(node.number === 1 ? indexes.map(addressOf) : [])];
    const input = own.map((address) => `addr add ${address}/16 dev eth0\n`).join('');
    await node.must(['ip', '-batch', '-'], {input});
    const server = join(import.meta.dirname, 'server-process.ts');
    servers.push((await node.start(['node', server, String(port)], 'server')).pid);
  }
  return servers;
}

function slowly(what: string, holds: () => boolean | Promise<boolean>): Promise<unknown> {
  return waitFor(what, () => sleep(200).then(holds), patienceMs);
}
