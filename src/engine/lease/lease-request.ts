/**
 * A healthy node holds a short lease, so that its services fail over quickly after a crash. A node
 * in trouble requests the long lease instead, to ride out the fault (own-lease.ts). This file
 * tracks the delivery of that request.
 *
 * The set `ownLease.unaware` lists the peers and stores that may still take our lease to be
 * the short one. Each of them grants the long lease only once it has received the request.
 */

import {isExcludedAsDead} from '../../ownership/quorum.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Removes from `unaware` the peers and stores that have received our request. The engine calls this
 * in each step, before anything reads this node's lease.
 */
export function noteLongLeaseRequestDelivery(engine: Engine): void {
  if (engine.ownLease.isShort) return;
  for (const id of engine.ownLease.unaware) {
    if (!hasReceivedRequest(engine, id)) continue;
    engine.ownLease.unaware.delete(id);
    engine.guard.needsFullUpdate = true;
  }
}

/** Returns true if the peer or store `id` has our request, or need not be waited for. */
function hasReceivedRequest(engine: Engine, id: string): boolean {
  const {ownLease, peers, peerView, media} = engine;
  // A peer must have acknowledged a heartbeat from a later step than the one that first carried
  // the request. Third nodes rely on that when they compare sequence numbers (see
  // `nonGrantingPeers` in ownership/short-lease.ts). A peer that an operator has confirmed as dead
  // is not waited for.
  const peer = peers.get(id as never);
  if (peer !== undefined) {
    const hasAcknowledged = (peerView.echoSentMs(peer.name) ?? 0) > ownLease.askedMs;
    return hasAcknowledged || isExcludedAsDead(engine, peer);
  }
  // A store must have been written with the request, unless it is no longer configured.
  const store = media.find((medium) => medium.id === id);
  return store === undefined || (store.writeSequence ?? 0) >= ownLease.askedSequence;
}
