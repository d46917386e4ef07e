/** Waits until the witness can serve as a proof in a pair. */

import {waitFor} from '../harness/wait-for.ts';
import type {Pair} from './pair.ts';
import {askView} from './status.ts';

/** Returns what `asked` has last read on the witness about the lease of `node`. */
export async function witnessLease(pair: Pair, asked: string, node: string): Promise<unknown> {
  const {arbiter: witness} = await askView(pair.node(asked));
  return witness?.nodes.find((one) => one.node === node)?.lease;
}

/**
 * A service may start before its node has a lease. The witness proves nothing about a node until
 * that node has a lease, and its peer has verified that both see the same data.
 */
export async function untilWitnessReady(pair: Pair): Promise<void> {
  for (const [name, peer] of [
    ['node1', 'node2'],
    ['node2', 'node1'],
  ] as const) {
    await waitFor(`${peer} sees the lease of ${name}`, async () => {
      return (await witnessLease(pair, peer, name)) === 'held';
    });
    await waitFor(`${peer} has verified the witness with ${name}`, async () => {
      const saved = await pair.node(peer).must(['sh', '-c', 'cat /var/lib/ha/facts*']);
      return saved.replaceAll(/\s/g, '').includes(`"verified":["${name}"]`);
    });
  }
}
