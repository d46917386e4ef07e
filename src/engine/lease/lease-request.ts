/**
 * A healthy node holds a short lease, so that its services fail over quickly after a crash. A node
 * in trouble requests the long lease instead, to ride out the fault (own-lease.ts). This file
 * tracks the delivery of that request, and tells the witness whether this node has the short or the
 * long lease.
 *
 * The set `ownLease.unaware` lists the peers, disks and witness that may still take our lease to be
 * the short one. Each of them grants the long lease only once it has received the request.
 */

import type {WitnessQuestion} from '../../arbitration/witness.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Removes from `unaware` the peers and disks that have received our request. The engine calls this
 * in each step, before anything reads this node's lease.
 */
export function noteLongLeaseRequestDelivery(engine: Engine): void {
  if (engine.ownLease.isShort) return;
  for (const id of engine.ownLease.unaware) {
    if (hasReceivedRequest(engine, id)) noteRequestStored(engine, id);
  }
}

/** Returns true if the peer or disk `id` has our request, or need not be waited for. */
function hasReceivedRequest(engine: Engine, id: string): boolean {
  const {ownLease, peers, peerView, media, config} = engine;
  // A peer must have acknowledged a heartbeat from a later step than the one that first carried
  // the request. Third nodes rely on that when they compare sequence numbers (see
  // `nonGrantingPeers` in ownership/short-lease.ts). A peer that an operator has confirmed as dead
  // is not waited for.
  const peer = peers.get(id as never);
  if (peer !== undefined) {
    const hasAcknowledged = (peerView.echoSentMs(peer.name) ?? 0) > ownLease.askedMs;
    return hasAcknowledged || isExcludedAsDead(engine, peer);
  }
  // A disk must have been written with the request.
  const disk = media.find((medium) => medium.id === id);
  if (disk !== undefined) return (disk.writeSequence ?? 0) >= ownLease.askedSequence;
  // The witness is removed from `unaware` only by its response (witness.ts). Any other id is no
  // longer configured, and is removed at once.
  return id !== config.witness?.id;
}

/** Notes that the peer, disk or witness `id` has our request, and so grants the long lease. */
export function noteRequestStored(engine: Engine, id: string): void {
  if (engine.ownLease.isShort || !engine.ownLease.unaware.delete(id)) return;
  engine.guard.needsFullUpdate = true;
}

/**
 * Returns the etcd transaction that stores in the witness whether our lease is short. The entry is
 * named `term`, in the sense of a lease's duration, not of an election term. Returns null if no
 * update is needed. The field `life` is the start number of this daemon.
 */
export function leaseLengthRequest(engine: Engine): WitnessQuestion | null {
  const {ownLease, witness, config, incarnation: life} = engine;
  const {isShort, revision, unaware} = ownLease;
  const leaseId = witness.lease.id;
  if (leaseId === null || !unaware.has(config.witness!.id)) return null;
  // Do not write "short" if the entry already says so, or if it has changed since our lease became
  // short. Such a change may be the guard's request for the long lease.
  if (isShort && (isStoredShort(engine) || revisionOf(engine) !== revision)) return null;
  return {kind: 'term', leaseId, entry: {life, isShort}, ...(isShort && {revision})};
}

/** Returns the etcd revision of our entry `term`, or 0 if there is none. */
export function revisionOf({witness, node}: Engine): number {
  return witness.rows.get(node)?.term?.revision ?? 0;
}

/** Returns true if the witness says that this daemon has the short lease. */
export function isStoredShort({witness, node, incarnation}: Engine): boolean {
  const term = witness.rows.get(node)?.term;
  return term?.isShort === true && term.life === incarnation;
}
