/**
 * Handles a missing node: one that has not been heard since this daemon started, for example after
 * a power failure. The missing node's state is unknown, and its silence proves nothing.
 *
 * In a cluster of three or more nodes, a majority is allowed to fence the missing node. If the
 * fence device reports that the node has no power, the node is fenced soon. Otherwise the majority
 * first waits for the longest boot time.
 *
 * In a cluster of two nodes, a missing node is not fenced, because two nodes that boot with broken
 * links would fence each other.
 */

import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import {majorityOf, nodesCounted} from '../../ownership/quorum.ts';

/** How often to check whether a missing node has power, in ms. */
export const bootLookMs = 15_000;

export function isMissing(engine: Engine, peer: PeerRuntime): boolean {
  const isUnheard = !peer.heardThisLife && peer.state === 'silent';
  return isUnheard && engine.config.timing.startupFencingMs > 0 && hasMajority(engine);
}

function hasMajority(engine: Engine): boolean {
  const answering = [...engine.peers.values()].filter((peer) => peer.proven && isAlive(peer));
  return nodesCounted(engine) > 2 && answering.length + 1 >= majorityOf(engine);
}

/**
 * When power returns after an outage, the machines may not all switch on at once. The last one is
 * assumed to switch on within this many ms.
 */
const powerOnMs = 60_000;

/**
 * Returns the earliest time for automatically fencing a node that this daemon has never heard. This
 * limit applies even if the fence device reports that the node has no power, because after a power
 * outage the node could be about to switch on.
 */
export function offFromMs({startedMs}: Engine): number {
  return startedMs + powerOnMs;
}

/** How much more time the missing node may need to boot, ms. */
export function bootLeftMs({config, nowMs, startedMs}: Engine): number {
  return Math.max(0, startedMs + config.timing.startupFencingMs - nowMs);
}
