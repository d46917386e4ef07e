/**
 * Implements the takeover claim on the stores. The claim keeps a former owner from resuming
 * its suspended (paused) service after another node has begun to take the service over.
 *
 * Each node writes its heartbeats to its own area of a store, called its slot. A node that
 * takes over on an expired lease first writes the state START_READY to its slot, and then reads the
 * owner's slot. An owner that wants to resume first renews its lease in its slot, and then reads
 * the other slots. Because both write before they read, at least one of them sees the other.
 *
 * A node's slot also shows whether it has the short lease (`lease = short`) or has requested the
 * long one. `ownLease.unaware` lists the stores that may still show our lease as short.
 *
 * An *epoch* numbers the starts of a service, like a term in Raft.
 */

import {isDown} from '../state/reports.ts';
import {isTooOld} from '../state/peer-release.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {mediumOf, reportOf, type Engine} from '../state/state.ts';

import {isUnbrokenSince} from './store-trust.ts';
import {hasSlot, trustedSlot} from './slot-trust.ts';
import {inAnyGroup, inEveryGroup} from '../lease/groups.ts';

/** Returns true if this node's takeover claim, its announcement of the start, is complete. */
export function hasClaimed(engine: Engine, {announcement}: ServiceRuntime): boolean {
  return hasReadStoresSince(engine, announcement.sequence);
}

/**
 * Returns true if this node has written its heartbeat `sequence` to a majority of every group of
 * stores, and has read them afterwards, so that it knows any earlier takeover claim. Always true if
 * there are no stores.
 */
export function hasReadStoresSince(engine: Engine, sequence: number): boolean {
  return inEveryGroup(
    engine.config,
    ({id}) => sequence > 0 && (mediumOf(engine, id).readSequence ?? 0) >= sequence,
  );
}

/**
 * Returns true if the stores show that an unreachable peer has made no takeover claim for a service
 * that is suspended on this node. A majority of some group must count. A store counts only if this
 * node has renewed the long lease there since the suspension (`endMs`), has read the store after
 * that, and has not found it replaced or restored.
 */
export function findsNoClaim(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {endMs} = service.lease.suspension!;
  const showsSlot = trustedSlot(engine, peer, ({id, readMs, writeMs}, {leaseMs}) => {
    // Our last write must be later than the suspension, and in the last half of a lease period.
    const isRenewed = writeMs !== null && writeMs > Math.max(endMs, engine.nowMs - leaseMs / 2);
    const isLong = !engine.grants.isShortFor(id);
    const isRead = isRenewed && (readMs ?? -Infinity) >= writeMs;
    return isRead && isLong && hasSlot(engine, peer, id) && isUnbrokenSince(engine, id, endMs);
  });
  // A release that is too old may take over without a claim, so its slot proves nothing.
  if (!inAnyGroup(engine.config, showsSlot) || isTooOld(peer)) return false;
  // The peer's slot is now known to be current. It shows no claim if the peer has written nothing
  // since our lease expired, or if its daemon has run throughout and reports no start.
  if (peer.lastSignOfLifeMs < endMs) return true;
  return hasRunSince(engine, peer, endMs) && reportsNoStart(service, peer);
}

/**
 * Returns true if the peer's reports come from a daemon whose heartbeats this node had already
 * received before `sinceMs`. A daemon that started later knows the past only from its state
 * directory, which may have been restored from a backup.
 */
export function hasRunSince(engine: Engine, peer: PeerRuntime, sinceMs: number): boolean {
  const run = engine.facts.peers.find(({node}) => node === peer.name);
  if (run?.incarnation !== peer.incarnation) return false;
  return run.since === undefined || Date.parse(run.since) - engine.wallOffsetMs < sinceMs;
}

/**
 * Returns true if the peer's last report shows that it neither runs the service nor is starting it.
 * A start that has already ended needs no check here, because it would show as a higher epoch.
 */
function reportsNoStart(service: ServiceRuntime, peer: PeerRuntime): boolean {
  const report = reportOf(service, peer);
  // The report is useless if the peer may have lost its saved state (`unseen`), if we lack some of
  // its reports (not `complete`), or if it may have a different configuration (`isSkewed`).
  if (report === undefined || report.unseen === true || !peer.complete || peer.isSkewed)
    return false;

  // UNKNOWN means that the peer has not probed the service yet. That is harmless unless the peer
  // owns the service under the current epoch.
  const isUnprobed = report.state === 'UNKNOWN' && (!report.owner || report.epoch < service.epoch);
  return isDown(report.state) || isUnprobed;
}
