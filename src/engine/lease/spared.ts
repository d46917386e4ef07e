/**
 * Decides when a running service is *spared*, which means that it keeps running even if this node's
 * lease expires. A freeze of this node or of the cluster has that effect, but only once the other
 * nodes know of the freeze. Until then one of them could take over, so the lease still applies.
 *
 * A daemon that shuts down with `--keep` also leaves its services running. That is announced in the
 * same way as a freeze, so this file tracks both announcements, and tells whether the other nodes
 * know of them. The *guard* is the process that ends services when the lease expires.
 */

import {isReportStored} from '../../ownership/deadline.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {hasReceivedStates, isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import {isTooOld} from '../../state/peer-release.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Notes when our heartbeats began to say that this node is frozen, or is shutting down with
 * `--keep` (`isKeep`). The note is cleared if they say neither.
 */
export function noteAnnouncedFreezeOrKeep(engine: Engine): void {
  const {guard, facts} = engine;
  const isKeep = engine.leaving === 'keeping';
  if (!isKeep && facts.frozen === null && facts.clusterFrozen === null)
    guard.announcedFreezeOrKeep = null;
  else if (guard.announcedFreezeOrKeep?.isKeep !== isKeep) {
    guard.announcedFreezeOrKeep = {isKeep, sequence: engine.sequence + 1, atMs: engine.nowMs};
  }
}

/**
 * Updates the service's flag `isSpared`. The flag is saved, because the next daemon may be unable
 * to ask the other nodes what they know.
 */
export function updateLeaseExemption(engine: Engine, service: ServiceRuntime): void {
  const {announcedFreezeOrKeep, doomed} = engine.guard;
  const {state, lease, config} = service;
  const {isSpared} = lease;
  if (announcedFreezeOrKeep === null && !isSpared) return;
  // A service is not spared without a freeze, or if the guard has already begun to end it
  // (`doomed`).
  if (announcedFreezeOrKeep === null || isDown(state) || doomed.has(config.name))
    service.lease.spare(false);
  else if (state === 'STARTED' && !isSpared && !announcedFreezeOrKeep.isKeep) {
    // Only a freeze makes a service spared. Once it is spared, the peers are not checked again.
    service.lease.spare(
      allPeersRespectFreeze(engine) && isAnnouncementKnown(engine, service, announcedFreezeOrKeep),
    );
  }
  if (service.lease.isSpared !== isSpared) persistChanged(engine, service);
}

/**
 * Returns true if all peers respect a node's freeze. A peer with a release that is too old may
 * not, and could take services over from a frozen node.
 */
export function allPeersRespectFreeze({peers}: Engine): boolean {
  return ![...peers.values()].some(isTooOld);
}

/**
 * Returns true if the service's other nodes know what we first announced in heartbeat number
 * `sequence`, at the time `atMs`. It is also enough that the announcement is on the stores, because
 * a node must read those before it takes over.
 */
export function isAnnouncementKnown(
  engine: Engine,
  {config}: ServiceRuntime,
  {sequence, atMs}: {readonly sequence: number; readonly atMs: number},
): boolean {
  const others = [...engine.peers.values()].filter(({name}) => config.nodes.includes(name));
  const knows = (peer: PeerRuntime): boolean => knowsAnnouncement(engine, peer, sequence);
  // `isPartial` means that our heartbeats have no room for all services, so a write may have
  // omitted this one.
  return others.every(knows) || (!engine.isPartial && isReportStored(engine, atMs));
}

/** Returns true if the peer has received heartbeat number `sequence`, or is excluded as dead. */
export function knowsAnnouncement(engine: Engine, peer: PeerRuntime, sequence: number): boolean {
  return hasReceivedStates(engine, peer, sequence) || isExcludedAsDead(engine, peer);
}
