/**
 * Implements startup fencing for a *missing* node, which is one that has been unreachable ever
 * since this daemon started, for example after a power failure. Such a node's state is unknown, and
 * the absence of its heartbeats proves nothing.
 *
 * In a cluster of three or more nodes, the nodes that have quorum may fence the missing node after
 * `startup_fencing`, the longest expected boot time. A node that is found powered off needs no
 * fencing (power-check.ts).
 *
 * In a cluster of two nodes, a missing node is not fenced, because two nodes that boot with broken
 * links would fence each other.
 */

import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {quorumSize, nodesCounted} from '../../ownership/quorum.ts';

/** Returns true if the peer is missing and startup fencing applies to it. */
export function isMissing(engine: Engine, peer: PeerRuntime): boolean {
  const isUnheard = !peer.wasEverConnected && peer.state === 'silent';
  return isUnheard && engine.config.timing.startupFencingMs > 0 && hasMajority(engine);
}

/**
 * Returns true if the cluster has at least three nodes, and this node is in two-way contact with
 * enough of them for quorum.
 */
function hasMajority(engine: Engine): boolean {
  const answering = [...engine.peers.values()].filter((peer) => peer.proven && isAlive(peer));
  return nodesCounted(engine) > 2 && answering.length + 1 >= quorumSize(engine);
}

/** Returns how many more ms a missing node is given to boot. */
export function bootLeftMs({config, nowMs, startedMs}: Engine): number {
  return Math.max(0, startedMs + config.timing.startupFencingMs - nowMs);
}
