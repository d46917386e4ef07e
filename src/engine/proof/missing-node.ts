/**
 * Handles a missing node: one that has not been heard since this daemon started, for example after
 * a power failure. The missing node's state is unknown, and its silence proves nothing.
 *
 * In a cluster of three or more nodes, a majority is allowed to fence the missing node, after
 * the longest boot time. A node without power needs no fencing (power-check.ts).
 *
 * In a cluster of two nodes, a missing node is not fenced, because two nodes that boot with broken
 * links would fence each other.
 */

import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {majorityOf, nodesCounted} from '../../ownership/quorum.ts';

export function isMissing(engine: Engine, peer: PeerRuntime): boolean {
  const isUnheard = !peer.heardThisLife && peer.state === 'silent';
  return isUnheard && engine.config.timing.startupFencingMs > 0 && hasMajority(engine);
}

function hasMajority(engine: Engine): boolean {
  const answering = [...engine.peers.values()].filter((peer) => peer.proven && isAlive(peer));
  return nodesCounted(engine) > 2 && answering.length + 1 >= majorityOf(engine);
}

/** How much more time the missing node may need to boot, ms. */
export function bootLeftMs({config, nowMs, startedMs}: Engine): number {
  return Math.max(0, startedMs + config.timing.startupFencingMs - nowMs);
}
