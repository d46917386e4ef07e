/** The faults of the comparison. Each strikes the node that runs the service. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {until} from '../products/product.ts';
import type {Site} from '../sites/site.ts';
import {watched, type Look} from '../sites/watched.ts';
import {partitionMs, type Fault} from './names.ts';
import {overlapMs, type Outcome} from './results.ts';

/** Causes the fault and repairs it. Returns the client's longest gap. */
type Strike = (site: Site, active: ClusterNode, look: Look) => Promise<number>;

/** The client needs some time to notice that it no longer gets an answer. */
const noticeMs = 1_000;
/** After a node has returned, its status may be outdated for this long. */
const returnMs = 2_000;

async function gapWhenServed(look: Look): Promise<number> {
  const {longestMs} = await until('the client is served again', async () => {
    const seen = await look();
    return seen.isServed && seen;
  });
  return longestMs;
}

const strikes: Readonly<Record<Fault, Strike>> = {
  async crash(site, active, look) {
    await site.powerOff(active);
    await sleep(noticeMs);
    const gapMs = await gapWhenServed(look);
    await site.boot(active);
    return gapMs;
  },
  // Until it resumes, a paused machine is indistinguishable from one whose kernel has panicked.
  async panic(site, active, look) {
    await site.hang(active);
    await sleep(noticeMs);
    const gapMs = await gapWhenServed(look);
    if (active.isUp) {
      await site.resume(active);
      await sleep(returnMs);
    } else await site.reset(active);
    return gapMs;
  },
  async switchover(site, active, look) {
    // This includes the wait for the former primary, because commits may wait for it once more.
    await site.moveTo(site.otherThan(active));
    await sleep(500);
    return gapWhenServed(look);
  },
  async partition(site, active, look) {
    await site.partition(active);
    await sleep(partitionMs);
    await site.cluster.network.unimpair();
    await sleep(returnMs);
    await site.untilReady();
    return gapWhenServed(look);
  },
};

/** Moves the service to the node with that index, and strikes it there. */
export async function trial(site: Site, fault: Fault, node: number): Promise<Outcome> {
  const active = site.cluster.nodes[node]!;
  await site.moveTo(active);
  return watched(site, async (look, client, fromMs) => {
    const gapMs = await strikes[fault](site, active, look);
    const owner = await site.untilReady();
    const [one = [], other = []] = await client.answersByNode();
    if (Math.max(one.length, other.length) === 0) throw new Error('no probe has got an answer');
    const splitMs = overlapMs(one, other, fromMs);
    return {node, gapMs, splitMs, lostCommits: await client.newlyLost(owner)};
  });
}
