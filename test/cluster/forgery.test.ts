/** Packets on the heartbeat network that no node of the cluster has sent, or not now. */

import {describe, expect} from 'vitest';
import {Intruder} from './harness/intruder.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

const heartbeats = {link: 0, group: '239.192.71.1', port: 10_000};

/** Packets that this node did not believe, by reason. */
async function dropsOf(pair: Pair, name: string): Promise<ReadonlyMap<string, number>> {
  const text = await pair.must(name, 'metrics');
  const lines = text.matchAll(/^ha_frames_dropped_total\{reason="([a-z-]+)"\} (\d+)$/gm);
  return new Map([...lines].map(([, reason = '', count]) => [reason, Number(count)]));
}

describe('heartbeats that are played again or altered', () => {
  pairTest('start nothing, and only the altered withhold a takeover', {links: 1}, async (pair) => {
    const intruder = await Intruder.into(pair.cluster.network, {victim: 1, ...heartbeats});
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    // Its goodbye is on the record too: who believed that again would start a second copy.
    await pair.must('node1', 'daemon', 'stop', '--yes');
    await pair.untilState('node2', 'STARTED');
    await pair.start('node1');
    await pair.untilRuns('node2', 'node1');
    await pair.must('node2', 'switch', serviceName, '--to', 'node1');
    await pair.untilRuns('node1', 'node2');

    intruder.playBack();
    await waitFor('node2 has refused both kinds', async () => {
      const drops = await dropsOf(pair, 'node2');
      return ['older-life', 'replayed', 'bad-tag'].every((reason) => (drops.get(reason) ?? 0) > 99);
    });
    await pair.untilRefuses('node2', 'peer-runs-it');
    await pair.untilRuns('node1', 'node2');
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);

    // What can not be verified may come from a living node with another key: that is no silence.
    await pair.powerOff('node1');
    await pair.untilPeer('node2', 'node1', 'silent');
    await pair.untilRefuses('node2', 'auth-failing');
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);

    intruder.alterNothing();
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
