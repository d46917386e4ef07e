/**
 * A node that was removed while it was off still has its old configuration. It must not take over
 * when the other nodes are off, because they would ignore it after their next boot.
 *
 * Two signs can warn it: a daemon refuses its connection, or a disk, bucket or witness shows that a
 * peer has changed the configuration without it. Both are saved until that peer accepts this node.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {PeerRuntime} from '../state/peer.ts';
import {markAllDirty, type Engine} from '../state/state.ts';
import {remember} from './epoch.ts';
import {hasOtherConfig} from './skew.ts';

/** What a new daemon knows about a peer from the saved state. */
export function savedStanding(
  {facts}: Engine,
  name: NodeName,
): Pick<PeerRuntime, 'greeting' | 'wasInStep'> {
  const {peers, skewed = [], refusedBy = []} = facts;
  return {
    greeting: refusedBy.includes(name) ? 'turned-away' : null,
    wasInStep: peers.some(({node}) => node === name) && !skewed.includes(name),
  };
}

/**
 * True if the peer has changed the configuration without this node, and so may have removed it. A
 * medium shows only a checksum, so a removal cannot be told from any other change.
 */
export function hasSuperseded(engine: Engine, peer: PeerRuntime): boolean {
  // A peer that acknowledges this node's heartbeats still counts it as a member.
  if (peer.heardThisLife) return false;
  const isShown = peer.configReport !== null || engine.arbiter.rows.get(peer.name)?.member != null;
  const isSaved = engine.facts.supersededBy?.includes(peer.name) === true;
  if (!isShown) return isSaved;
  return (
    (isSaved || peer.wasInStep) && hasOtherConfig(engine, peer) && !sharesProposal(engine, peer)
  );
}

/** True if both nodes were interrupted in the same change. */
function sharesProposal({change}: Engine, {configReport: report}: PeerRuntime): boolean {
  const digest = report?.proposal?.digest ?? report?.digest;
  return digest !== undefined && digest === change.proposal?.config.digest;
}

/** Saves both signs when they have changed. Call it once per turn. */
export function saveLeftOut(engine: Engine): void {
  const supersededBy: NodeName[] = [];
  const refusedBy: NodeName[] = [];
  for (const peer of engine.peers.values()) {
    if (hasSuperseded(engine, peer)) supersededBy.push(peer.name);
    if (peer.greeting === 'turned-away') refusedBy.push(peer.name);
  }
  const {facts} = engine;
  const isSame = (now: readonly NodeName[], saved: readonly NodeName[] = []): boolean =>
    now.join() === saved.join();
  if (isSame(supersededBy, facts.supersededBy) && isSame(refusedBy, facts.refusedBy)) return;
  remember(engine, {supersededBy, refusedBy});
  markAllDirty(engine);
}

/** Call it when this node has applied another configuration. A peer that differs is now behind. */
export function forgetSuperseded(engine: Engine): void {
  for (const peer of engine.peers.values()) peer.wasInStep = false;
  if ((engine.facts.supersededBy ?? []).length > 0) remember(engine, {supersededBy: []});
}
