/**
 * Detects that this node may have been removed from the cluster while it was off. Such a node still
 * has its old configuration. It must not take services over when the other nodes are off, because
 * they would ignore it after their next boot and start the same services.
 *
 * There are two signs of a removal: a peer's daemon refuses this node's connection (`refusedBy`),
 * or a store shows that a peer has changed the configuration without
 * this node (`supersededBy`). Both are saved until that peer accepts this node again.
 */

import type {NodeName} from '../base/common/ids.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import {remember} from './epoch.ts';

/**
 * Reads from the saved state whether the peer has refused this node (`greeting`), and whether both
 * had the same configuration when the previous daemon exited (`hadSameConfig`).
 */
export function savedStanding(
  {facts}: Engine,
  name: NodeName,
): Pick<PeerRuntime, 'greeting' | 'hadSameConfig'> {
  const {peers, skewed = [], refusedBy = []} = facts;
  return {
    greeting: refusedBy.includes(name) ? 'turned-away' : null,
    hadSameConfig: peers.some(({node}) => node === name) && !skewed.includes(name),
  };
}

/**
 * Returns true if the peer has changed the configuration without this node, and so may have removed
 * it. A store holds only a checksum of the configuration, so a removal cannot be
 * distinguished from any other change.
 */
export function hasSuperseded(engine: Engine, peer: PeerRuntime): boolean {
  // A peer that acknowledges this node's heartbeats still counts it as a member.
  if (peer.wasEverConnected) return false;
  // Without any report of the peer's configuration, the saved result stands. With one, a different
  // configuration counts only if the two were equal before (`hadSameConfig`), or if it was already
  // saved as a sign of removal.
  const isSaved = engine.facts.supersededBy?.includes(peer.name) === true;
  if (peer.configReport === null) return isSaved;
  return (isSaved || peer.hadSameConfig) && peer.isSkewed && !sharesProposal(engine, peer);
}

/**
 * Returns true if the peer's new configuration is the one that this node has also proposed. Both
 * nodes were then interrupted in the middle of the same change.
 */
function sharesProposal({change}: Engine, {configReport: report}: PeerRuntime): boolean {
  const digest = report?.proposal?.digest ?? report?.digest;
  return digest !== undefined && digest === change.proposal?.config.digest;
}

/** Saves both signs of a removal if they have changed. Call this once per turn of the engine. */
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
}

/**
 * Forgets that any peer had a newer configuration. Call this when this node has applied a new
 * configuration, because a peer whose configuration differs is then the outdated one.
 */
export function forgetSuperseded(engine: Engine): void {
  for (const peer of engine.peers.values()) peer.hadSameConfig = false;
  if ((engine.facts.supersededBy ?? []).length > 0) remember(engine, {supersededBy: []});
}
