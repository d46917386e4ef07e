/**
 * A switch of three disks of HAST with a pool on them, between two nodes: how long no program of
 * the system runs meanwhile, which is all that is ours to shorten.
 */

import {randomBytes} from 'node:crypto';
import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {startCluster, type Cluster} from '../cluster/harness/cluster.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {HastDisks, poolName} from '../cluster/kit/hast.ts';
import {medianOf, row, type Row} from './measure.ts';

const disks = ['disk1', 'disk2', 'disk3'];
const switches = 4;
const oursMsMax = 300;
const readyMs = 120_000;

/** `date` would be a process of its own; this shell has the time. */
const timed = (program: string, times: string): string => `#!/bin/bash
since=$EPOCHREALTIME
${program} "$@"
code=$?
echo "$since $EPOCHREALTIME" >>${times}
exit $code
`;

export async function hastBench(): Promise<readonly Row[]> {
  const obstacle = clusterObstacle();
  if (obstacle !== null) {
    process.stderr.write(`bench: no switch was measured: ${obstacle}\n`);
    return [];
  }
  const cluster = await startCluster({disk: 'none'});
  try {
    await prepare(cluster);
    const seen: Switch[] = [];
    for (let index = 0; index < switches; index += 1) {
      process.stderr.write(`bench: switch ${index + 1} of ${switches}\n`);
      seen.push(await switchOnce(cluster, index));
    }
    const at = `3 disks and a pool, ${switches} times`;
    const whole = medianOf(seen.map(({wholeMs}) => wholeMs));
    const ours = medianOf(seen.map(({oursMs}) => oursMs));
    return [
      row({
        what: 'switch of HAST, order to running, median',
        at,
        value: whole,
        runs: switches,
        unit: 'ms',
      }),
      row({
        what: 'the same, while no program of the system runs',
        at,
        value: ours,
        runs: switches,
        unit: 'ms',
        atMost: oursMsMax,
      }),
    ];
  } finally {
    await cluster.close();
  }
}

async function prepare(cluster: Cluster): Promise<void> {
  const hast = await HastDisks.install(cluster, disks);
  const secret = `1 ${randomBytes(32).toString('hex')}\n`;
  for (const node of cluster.nodes) {
    node.configure({
      'secret.key': secret,
      'cluster.conf': clusterConf,
      'data.conf': serviceConf(hast.conf),
    });
    const folder = '/usr/local/sbin';
    await node.must(['mv', `${folder}/hastctl`, `${folder}/real-hastctl`]);
    const programs = {
      hastctl: `${folder}/real-hastctl`,
      zpool: '/usr/sbin/zpool',
      zfs: '/usr/sbin/zfs',
      pgrep: '/usr/bin/pgrep',
      mount: '/usr/bin/mount',
    };
    for (const [name, program] of Object.entries(programs)) {
      const path = join(cluster.shared, `${node.name}-${name}`);
      writeFileSync(path, timed(program, timesOf(cluster)), {mode: 0o755});
      await node.must(['ln', '-s', path, `${folder}/${name}`]);
    }
    await node.start(['setsid', 'ha', 'daemon'], 'daemon');
  }
  await waitFor('the service runs', async () => (await lastStart(cluster, 'node1')) > 0, readyMs);
}

const timesOf = ({shared}: Cluster): string => join(shared, 'times');

interface Switch {
  readonly wholeMs: number;
  readonly oursMs: number;
}

async function switchOnce(cluster: Cluster, index: number): Promise<Switch> {
  const [from, to] = index % 2 === 0 ? ['node1', 'node2'] : ['node2', 'node1'];
  const order = ['ha', 'switch', 'data'];
  // A copy that lacks something is not switched to.
  await waitFor(
    `${from} gives it up`,
    async () => (await cluster.node(from).exec(order, {deadlineMs: readyMs})).code === 0,
    readyMs,
  );
  const orders = await recordsOf(cluster, from, ({kind}) => kind === 'command');
  const begunMs = orders.at(-1) ?? Number.NaN;
  const endedMs = await waitFor(
    `${to} runs it`,
    async () => {
      const startedMs = await lastStart(cluster, to);
      return startedMs > begunMs ? startedMs : null;
    },
    readyMs,
  );
  const wholeMs = endedMs - begunMs;
  return {wholeMs, oursMs: wholeMs - busyMs(cluster, begunMs, endedMs)};
}

/** How long at least one program ran between the two times. */
function busyMs(cluster: Cluster, fromMs: number, toMs: number): number {
  const spans = readFileSync(timesOf(cluster), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(' ').map((seconds) => Number(seconds) * 1_000))
    .sort(([left = 0], [right = 0]) => left - right);
  let sumMs = 0;
  let coveredMs = fromMs;
  for (const [beginMs = 0, endMs = 0] of spans) {
    const startMs = Math.max(beginMs, coveredMs);
    const stopMs = Math.min(endMs, toMs);
    if (stopMs <= startMs) continue;
    sumMs += stopMs - startMs;
    coveredMs = stopMs;
  }
  return sumMs;
}

interface Entry {
  readonly kind: string;
  readonly at: string;
  readonly data: {readonly to?: string; readonly command?: {readonly verb: string}};
}

/** Times of the records of the service for which the predicate holds, oldest first. */
async function recordsOf(
  cluster: Cluster,
  name: string,
  isMeant: (entry: Entry) => boolean,
): Promise<readonly number[]> {
  const text = await cluster.node(name).must(['ha', 'events', '--json', '--service', 'data']);
  const entries = text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Entry);
  return entries.filter(isMeant).map(({at}) => Date.parse(at));
}

async function lastStart(cluster: Cluster, name: string): Promise<number> {
  const starts = await recordsOf(cluster, name, ({data}) => data.to === 'STARTED');
  return starts.at(-1) ?? 0;
}

const clusterConf = `[cluster]
name = bench
nodes = node1 node2
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
`;

const serviceConf = (conf: string): string => `[DEFAULT]
nodes = node1 node2
monitor = 2s
timeout = 60s
[disk#0]
type = hast
name = ${disks.join(' ')}
conf = ${conf}
[disk#1]
type = zpool
name = ${poolName}
devs = /dev/hast
`;
