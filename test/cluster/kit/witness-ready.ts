/** Waits until the witness can serve as a proof in a pair. */

import {waitFor} from '../harness/wait-for.ts';
import type {EtcdMembers} from './etcd.ts';
import type {Pair} from './pair.ts';

/**
 * A service may start before its node has a lease. The witness proves nothing about a node until
 * that node has a lease, and its peer has verified that both see the same data.
 */
export async function untilWitnessReady(pair: Pair, members: EtcdMembers): Promise<void> {
  for (const [name, peer] of [
    ['node1', 'node2'],
    ['node2', 'node1'],
  ] as const) {
    await waitFor(`${name} has its lease`, () => members.hasLease(name));
    await waitFor(`${peer} has verified the witness with ${name}`, async () => {
      const saved = await pair.node(peer).must(['sh', '-c', 'cat /var/lib/ha/facts*']);
      return saved.replaceAll(/\s/g, '').includes(`"verified":["${name}"]`);
    });
  }
}
