/**
 * The takeover claim on the shared disks. A node that takes over on a lease writes START_READY into
 * its slot, and then reads. A node that wants to resume renews its lease, and then reads. So at
 * least one of the two sees the other. In etcd the claim is the mark (arbiter.ts).
 */

import {isDown} from '../state/claims.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {endsWithGoodbye} from './endings.ts';
import {isUnbrokenSince} from './medium-trust.ts';
import {readsSlotOf} from './slot-trust.ts';

/** True if a majority of the disks was read after it had the announced start. */
export function hasClaimed({config, media}: Engine, {announcement}: ServiceRuntime): boolean {
  const {sequence} = announcement;
  const read = media.filter(({readSequence = 0}) => sequence > 0 && readSequence >= sequence);
  return config.disks.length === 0 || 2 * read.length > config.disks.length;
}

/** True if the disks show that the silent peer has not claimed the suspended service. */
export function findsNoClaim(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {endMs} = service.lease.suspension!;
  const isShown = readsSlotOf(engine, peer, ({id, readMs, writeMs}, {leaseMs}) => {
    const isRenewed = writeMs !== null && writeMs > Math.max(endMs, engine.nowMs - leaseMs / 2);
    const hasSlot = engine.peerView.health(peer.name, id, engine.nowMs).watchedMs > 0;
    const isLong = !engine.ownLease.unaware.has(id);
    const isRead = isRenewed && (readMs ?? -Infinity) >= writeMs;
    return isRead && isLong && hasSlot && isUnbrokenSince(engine, id, endMs);
  });
  if (!isShown) return false;
  if (isOlderThan(engine, peer, endMs)) return true;
  return hasRunSince(engine, peer, endMs) && reportsNoStart(engine, service, peer);
}

/**
 * True if the peer's reports come from a daemon that this node had already heard before `sinceMs`.
 * A later daemon knows the past only from its state directory, which may have been restored.
 */
export function hasRunSince(engine: Engine, peer: PeerRuntime, sinceMs: number): boolean {
  const run = engine.facts.peers.find(({node}) => node === peer.name);
  if (run?.incarnation !== peer.incarnation) return false;
  return run.since === undefined || Date.parse(run.since) - engine.wallOffsetMs < sinceMs;
}

/** True if this daemon had the peer's last heartbeat before the peer could have taken over. */
function isOlderThan({config}: Engine, peer: PeerRuntime, endMs: number): boolean {
  // peer 0.4: it stores no claim, but must have written within the dead time of the disk.
  const unwrittenMs = peer.storesClaims ? 0 : Math.max(...config.disks.map(({deadMs}) => deadMs));
  return peer.signMs + unwrittenMs < endMs;
}

/** A start that has ended since would show as a later epoch. */
function reportsNoStart(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const claim = claimOf(service, peer);
  if (claim === undefined || claim.unseen === true || !peer.complete || peer.isSkewed) return false;
  // peer 0.4: only a goodbye shows that its slot has its last report.
  const isLastReport = peer.storesClaims || endsWithGoodbye(engine, peer);
  const isUnprobed = claim.state === 'UNKNOWN' && (!claim.owner || claim.epoch < service.epoch);
  return isLastReport && (isDown(claim.state) || isUnprobed);
}
