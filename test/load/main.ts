/**
 * `npm run test:load [-- MINUTES]`: the guard must never end a service that may run. A pair works
 * among busy processes and without free memory, and has troubles that must cost no service.
 */

import {writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {Chance} from '../../src/base/common/chance.ts';
import {startCluster} from '../cluster/harness/cluster.ts';
import type {ClusterNode} from '../cluster/harness/node.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {LoadedPair} from './loaded-pair.ts';
import {Pressure, pressureObstacle} from './pressure.ts';

/** Longer than the default lease and dead time, ms. */
const beyondLeaseMs = 10_000;
const chance = new Chance(1);

const ha = (node: ClusterNode, ...words: readonly string[]): Promise<string> =>
  node.must(['ha', ...words], {deadlineMs: 60_000});

async function killDaemon(node: ClusterNode): Promise<void> {
  await node.must(['sh', '-c', 'kill -KILL "$(cat /run/daemon.pid)"']);
}

async function untilAnswers(node: ClusterNode): Promise<void> {
  await waitFor(`the daemon of ${node.name} answers`, () => askStatus(node));
}

const troubles: Record<string, (pair: LoadedPair, node: ClusterNode) => Promise<void>> = {
  'the daemon is killed and restarted': async (_, node) => {
    await killDaemon(node);
    await untilAnswers(node);
  },
  'the node stalls': async (_, node) => {
    await node.freeze();
    await sleep(chance.between(200, 1_500));
    node.thaw();
  },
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

async function run(pair: LoadedPair, pressure: Pressure, minutes: number): Promise<string[]> {
  try {
    await pair.start(pressure);
    pressure.begin();
    const count = await play(pair, minutes);
    const {kills, faults} = pressure.counts();
    console.log(`${count} troubles, ${kills} kills for lack of memory, ${faults} pages read again`);
    return [...pair.harm(), ...(kills > 0 ? [] : ['the memory was never exhausted'])];
  } catch (error) {
    return [String(error), ...pair.harm()];
  } finally {
    pressure.end();
  }
}

async function main(): Promise<number> {
  const minutes = Number(process.argv[2] ?? 30);
  const wrong = minutes > 0 ? (clusterObstacle() ?? pressureObstacle()) : 'expected MINUTES';
  if (wrong !== null) {
    process.stderr.write(`test:load: ${wrong}\n`);
    return 2;
  }
  const cluster = await startCluster();
  const pressure = new Pressure(`ha-load-${Date.now()}`);
  try {
    const found = await run(new LoadedPair(cluster), pressure, minutes);
    if (found.length === 0) {
      console.log('passed: no service was ended, and the guard never acted');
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
