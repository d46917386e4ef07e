/** Tells etcd which lease this node has, and finds out who has its request for the long one. */

import type {ArbiterQuestion} from '../../arbitration/arbiter.ts';
import {isCountedOut} from '../../ownership/quorum.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

/** Finds out who has our request. Called in each turn, before anything reads this node's lease. */
export function noteAware(engine: Engine): void {
  const {ownLease, peers, peerView, media, config} = engine;
  if (ownLease.isShort) return;
  for (const id of ownLease.unaware) {
    const peer = peers.get(id as never);
    const disk = media.find((medium) => medium.id === id);
    // A later turn, so that the other nodes can tell by the number: see `witnessesOf`.
    const isAware = peer
      ? (peerView.echoSentMs(peer.name) ?? 0) > ownLease.askedMs || isCountedOut(engine, peer)
      : disk
        ? (disk.writeSequence ?? 0) >= ownLease.askedSequence
        : id !== config.arbiter?.id;
    if (isAware) noteRequestStored(engine, id);
  }
}

export function noteRequestStored(engine: Engine, id: string): void {
  if (engine.ownLease.isShort || !engine.ownLease.unaware.delete(id)) return;
  engine.guard.isStale = true;
  markAllDirty(engine);
}

/** What etcd has to be told of our lease, or null. */
export function termQuestion(engine: Engine): ArbiterQuestion | null {
  const {ownLease, arbiter, config, incarnation: life} = engine;
  const {isShort, revision, unaware} = ownLease;
  const leaseId = arbiter.lease.id;
  if (leaseId === null || !unaware.has(config.arbiter!.id)) return null;
  if (isShort && (isStoredShort(engine) || revisionOf(engine) !== revision)) return null;
  return {kind: 'term', leaseId, entry: {life, isShort}, ...(isShort && {revision})};
}

export function revisionOf({arbiter, node}: Engine): number {
  return arbiter.rows.get(node)?.term?.revision ?? 0;
}

export function isStoredShort({arbiter, node, incarnation}: Engine): boolean {
  const term = arbiter.rows.get(node)?.term;
  return term?.isShort === true && term.life === incarnation;
}
