/**
 * `npm run tool -- load [MINUTES] [--healthy]`: the guard must never end a service that may run. A
 * pair works among busy processes and without free memory, and has troubles that must cost no
 * service. With `--healthy` it has no troubles, and must raise no alarm either.
 */

import {writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {parseArgs} from 'node:util';
import {Chance} from '../../src/base/common/chance.ts';
import {startCluster} from '../cluster/harness/cluster.ts';
import type {ClusterNode} from '../cluster/harness/node.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {forHealthyRun, forTroubles, LoadedPair} from './loaded-pair.ts';
import {Pressure, pressureObstacle} from './pressure.ts';

/** Longer than the default lease and dead time, ms. */
const beyondLeaseMs = 10_000;
/**
 * The pauses that "The short lease" in rules.md allows with `dead = 2750ms`, ms: one that costs
 * nothing, and one that may suspend a service, but moves none.
 */
const [freeMsMax, suspendingMs] = [900, 1_500];
const chance = new Chance(1);

const ha = (node: ClusterNode, ...words: readonly string[]): Promise<string> =>
  node.must(['ha', ...words], {deadlineMs: 60_000});

async function killDaemon(node: ClusterNode): Promise<void> {
  await node.must(['sh', '-c', 'kill -KILL "$(cat /run/daemon.pid)"']);
}

async function untilAnswers(node: ClusterNode): Promise<void> {
  await waitFor(`the daemon of ${node.name} answers`, () => askStatus(node));
}

async function stall(node: ClusterNode, ms: number): Promise<void> {
  await node.freeze();
  await sleep(ms);
  node.thaw();
}

const troubles: Record<string, (pair: LoadedPair, node: ClusterNode) => Promise<void>> = {
  'the daemon is killed and restarted': async (_, node) => {
    await killDaemon(node);
    await untilAnswers(node);
  },
  'the node stalls': (_, node) => stall(node, chance.between(200, freeMsMax)),
  'the daemon is away with --keep': async (pair, node) => {
    pair.halt(node.name, true);
    await ha(node, 'daemon', 'stop', '--keep', '--yes');
    await sleep(beyondLeaseMs);
    pair.halt(node.name, false);
  },
  'the daemon is dead during a freeze': async (pair, node) => {
    await ha(node, 'freeze', '--all', '--yes');
    // The guard lets go only when the other node has acknowledged the freeze.
    await sleep(3_000);
    pair.halt(node.name, true);
    await killDaemon(node);
    await sleep(beyondLeaseMs);
    pair.halt(node.name, false);
    await untilAnswers(node);
    await ha(node, 'unfreeze', '--all');
  },
};

/** Plays each trouble on each node in turn. Throws at the first harm. */
async function play(pair: LoadedPair, minutes: number): Promise<number> {
  const beginMs = performance.now();
  const all = pair.cluster.nodes.flatMap((node) =>
    Object.keys(troubles).map((what) => ({node, what})),
  );
  let count = 0;
  for (; performance.now() - beginMs < minutes * 60_000; count += 1) {
    await sleep(chance.between(3_000, 6_000));
    const {node, what} = all[count % all.length]!;
    const sinceMs = performance.now();
    await troubles[what]!(pair, node);
    const tookMs = Math.round(performance.now() - sinceMs);
    console.log(`${new Date().toISOString()} ${node.name}: ${what} (${tookMs} ms)`);
    await pair.untilWhole();
    if (pair.harm().length > 0) throw new Error('a service was harmed');
  }
  await sleep(beyondLeaseMs);
  return count;
}

/** Whether such a stall outlasts the lease depends on when the last heartbeat was sent. */
async function stallForLonger(pair: LoadedPair): Promise<void> {
  for (const node of pair.cluster.nodes) {
    for (let count = 0; count < 4; count += 1) {
      await stall(node, suspendingMs);
      await sleep(chance.between(3_000, 6_000));
      await pair.untilWhole();
      await pair.untilResumed();
      if (pair.lastingHarm().length > 0) throw new Error('a long stall has ended a service');
    }
  }
}

/** Each way to spend the time throws at the first harm, and otherwise says what it has done. */
type Pastime = (pair: LoadedPair, minutes: number) => Promise<string>;

const withTroubles: Pastime = async (pair, minutes) => {
  const count = await play(pair, minutes);
  if (pair.harm().length > 0) throw new Error('a service was harmed');
  await stallForLonger(pair);
  return `${count} troubles`;
};

const whileHealthy: Pastime = async (pair, minutes) => {
  const endMs = performance.now() + minutes * 60_000;
  let count = 0;
  for (; performance.now() < endMs; count += 1) {
    await sleep(1_000);
    for (const node of pair.cluster.nodes) {
      const [alarm] = (await askStatus(node)).alarms;
      if (alarm !== undefined) throw new Error(`${node.name} shows ${alarm.code}: ${alarm.text}`);
    }
    if (pair.harm().length > 0) throw new Error('a service was harmed');
  }
  return `${count} looks at the status without an alarm`;
};

async function run(
  pair: LoadedPair,
  pressure: Pressure,
  spendTime: () => Promise<string>,
): Promise<string[]> {
  try {
    await pair.start(pressure);
    pressure.begin();
    const done = await spendTime();
    const {kills, faults} = pressure.counts();
    console.log(`${done}, ${kills} kills for lack of memory, ${faults} pages read again`);
    return kills > 0 ? [] : ['the memory was never exhausted'];
  } catch (error) {
    return [String(error), ...pair.harm()];
  } finally {
    pressure.end();
  }
}

async function main(): Promise<number> {
  const options = {healthy: {type: 'boolean', default: false}} as const;
  const {values, positionals} = parseArgs({options, allowPositionals: true});
  const minutes = Number(positionals[0] ?? 30);
  const wrong = minutes > 0 ? (clusterObstacle() ?? pressureObstacle()) : 'expected MINUTES';
  if (wrong !== null) {
    process.stderr.write(`load: ${wrong}\n`);
    return 2;
  }
  const cluster = await startCluster();
  const pressure = new Pressure(`ha-load-${Date.now()}`);
  try {
    const pair = new LoadedPair(cluster, values.healthy ? forHealthyRun : forTroubles);
    const pastime = values.healthy ? whileHealthy : withTroubles;
    const found = await run(pair, pressure, () => pastime(pair, minutes));
    if (found.length === 0) {
      console.log('passed: no service was ended, and none suspended within the lease');
      return 0;
    }
    const path = join(tmpdir(), 'ha-load.txt');
    const logs = cluster.nodes.flatMap((node) =>
      node.logs().map(({name, text}) => `--- ${node.name} ${name}\n${text}`),
    );
    writeFileSync(path, [...found, ...logs].join('\n'));
    console.log(`FAILED: ${found.join('\n')}\nthe logs are in ${path}`);
    return 1;
  } finally {
    for (const {lengthMs} of await cluster.close()) {
      console.log(`the machine stood still for ${lengthMs} ms`);
    }
    await pressure.remove();
  }
}

process.exitCode = await main();
