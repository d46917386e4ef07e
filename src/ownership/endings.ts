/**
 * A goodbye, a fencing and an operator's confirmation each say that a node has ended. Each is about
 * one incarnation of the daemon on one machine. This file keeps confirmations, cancels
 * all three when a later one shows itself, and says when one could exist unseen.
 */

import {heardAgeMs, markAllDirty, writable, type Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isOff, type PeerRuntime} from '../state/peer.ts';
import type {ServiceClass} from '../config/types.ts';
import {hasQuorum, hearsayOf, isCountedOut, quorumLeaseEndMs} from './quorum.ts';
import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  promiseMs,
} from '../config/times/inequalities.ts';
import {isHeld, leaseTtlsMax} from './arbiter.ts';
import {mayAttestP3} from './node-lease.ts';
import {remember} from './epoch.ts';
import {slotDoubt} from './slot-trust.ts';
import type {Confirmation} from '../state/saved-state.ts';
import {byAddition} from '../base/common/proof.ts';

/** Returns how a peer begins in a new daemon: dead if a saved confirmation says so. */
export function savedEnding(
  {facts}: Engine,
  node: NodeName,
): Pick<PeerRuntime, 'state' | 'confirmedDead' | 'latestIncarnation'> {
  const saved = facts.confirmed?.find((one) => one.node === node);
  if (saved === undefined) return {state: 'joining', confirmedDead: null, latestIncarnation: 0};
  return {state: 'dead', confirmedDead: saved, latestIncarnation: saved.incarnation};
}

/** The last incarnation of the peer that this node knows. */
export function lastIncarnation(
  {facts}: Engine,
  {name, latestIncarnation, heardThisLife}: PeerRuntime,
): number {
  // If this daemon has never heard the peer, the previous one may have.
  const known = facts.peers.find(({node}) => node === name)?.incarnation ?? 0;
  return heardThisLife ? latestIncarnation : Math.max(latestIncarnation, known);
}

/** Saves an operator's statement that the peer is off. The caller has looked for signs of life. */
export function confirm(engine: Engine, peer: PeerRuntime, confirmation: Confirmation): void {
  writable(peer).latestIncarnation = confirmation.incarnation;
  writable(peer).confirmedDead = confirmation;
  peer.state = 'dead';
  peer.stateSinceMs = engine.nowMs;
  saveConfirmations(engine);
  markAllDirty(engine);
}

/**
 * A node that a change has just added has started nothing: it had other files than the cluster. So
 * it counts as off until any source shows a daemon of it. If there are leases, that holds only
 * while this node sees them, and does not replace its own.
 */
export function awaitJoin(engine: Engine, peer: PeerRuntime): void {
  const bootId = leasesOf(engine.config).length === 0 ? engine.bootId : '';
  confirm(engine, peer, {node: peer.name, by: byAddition, incarnation: 0, bootId});
}

/** Saves the confirmations of the nodes that belong to the cluster. */
export function saveConfirmations(engine: Engine): void {
  const confirmed = [...engine.peers.values()].flatMap(({confirmedDead}) => confirmedDead ?? []);
  if (confirmed.length + (engine.facts.confirmed?.length ?? 0) > 0) remember(engine, {confirmed});
}

/** Call this for each fresh heartbeat of the peer. */
export function noteHeartbeat(engine: Engine, peer: PeerRuntime): void {
  writable(peer).latestIncarnation = peer.incarnation;
  unconfirm(engine, peer);
}

/** Call this when a heartbeat that is known to be recent says goodbye. */
export function noteGoodbye(engine: Engine, peer: PeerRuntime): void {
  if (peer.left || !isLastReport(engine, peer)) return;
  writable(peer).left = true;
  markAllDirty(engine);
}

/** Drops a goodbye that is not the last report any more. That of an earlier daemon never is. */
export function doubtGoodbye(engine: Engine, peer: PeerRuntime, {isNewDaemon = false} = {}): void {
  writable(peer).left &&= !isNewDaemon && isLastReport(engine, peer);
}

/** Call this for each sign of life of the peer. It ends an operator's confirmation. */
export function unconfirm(engine: Engine, peer: PeerRuntime): void {
  if (peer.confirmedDead === null) return;
  if (isCountedOut(engine, peer)) {
    const quorumMs = quorumLeaseEndMs(engine, 'proven');
    writable(peer).spared = {promiseMs: engine.nowMs + promiseMs(engine.config), quorumMs};
  }
  writable(peer).confirmedDead = null;
  saveConfirmations(engine);
  markAllDirty(engine);
}

/**
 * Call this with each incarnation of the peer that a source shows. A new one cancels what was known
 * about the peer's end.
 */
export function noteIncarnation(engine: Engine, peer: PeerRuntime, incarnation: number): void {
  if (incarnation <= peer.latestIncarnation) return;
  writable(peer).latestIncarnation = incarnation;
  cancelEnding(engine, peer);
}

function cancelEnding(engine: Engine, peer: PeerRuntime): void {
  if (!peer.left && !isOff(peer)) return;
  writable(peer).left = false;
  unconfirm(engine, peer);
  if (peer.fence.state === 'confirmed') peer.fence.state = 'none';
  engine.peerDueMs = engine.nowMs;
  markAllDirty(engine);
}

/**
 * Call this after each response of the arbiter. `gapMs`: the time since the previous one. A node
 * that is said to be off is alive if it has a later incarnation there, or keeps renewing its lease.
 */
export function noteArbiterRows(engine: Engine, gapMs: number): void {
  for (const peer of engine.peers.values()) {
    const {present, member} = engine.arbiter.rows.get(peer.name) ?? {};
    noteIncarnation(engine, peer, Math.max(present?.life ?? 0, member?.life ?? 0));
    noteLeaseOfOffPeer(engine, peer, {hasLease: present != null, gapMs});
  }
}

function noteLeaseOfOffPeer(
  engine: Engine,
  peer: PeerRuntime,
  {hasLease, gapMs}: {readonly hasLease: boolean; readonly gapMs: number},
): void {
  const {config, nowMs} = engine;
  const {ttlMs} = config.arbiter!;
  // An etcd that was down gives each lease a new TTL, so count again after a gap.
  if (!hasLease || !isOff(peer) || gapMs > ttlMs) writable(peer).leaseSeenMs = null;
  else if (nowMs - (writable(peer).leaseSeenMs ??= nowMs) > leaseTtlsMax * ttlMs)
    cancelEnding(engine, peer);
}

/** Call this when a third node reports a new heartbeat of the peer. */
export function noteHeardByOther(engine: Engine, peer: PeerRuntime): void {
  if (!isOff(peer) || hearsayOf(engine, peer) === null) return;
  if (peer.fence.reportedBy !== null && peer.fence.state === 'confirmed')
    cancelEnding(engine, peer);
  else unconfirm(engine, peer);
}

/**
 * True if the peer's goodbye is about the only machine with its name. That is not known if a second
 * one was heard while the daemon ran that said goodbye, or if a later daemon exists.
 */
function isLastReport({peerView}: Engine, peer: PeerRuntime): boolean {
  return peer.incarnation >= peer.latestIncarnation && !peerView.hadStranger(peer.name);
}

/**
 * True if the last that is known of the peer is a goodbye. Unlike `left`, it may be of any age: a
 * new daemon finds it in a slot. The caller must know that no later one can have stayed unseen.
 */
export function endsWithGoodbye(engine: Engine, peer: PeerRuntime): boolean {
  return peer.leaving && peer.keepingUntilMs === null && isLastReport(engine, peer);
}

/**
 * True if the peer's ending can not be relied on, because a later daemon could have taken the
 * service over unseen. To do that by a lease, it must write to the shared disks and to the arbiter,
 * or be heard by a majority. So an ending stays valid while this node sees one of these.
 *
 * A confirmation needs no lease, because its purpose is to do without one. That holds until this
 * machine is rebooted: while it was off, the peer may have come back and taken over.
 */
export function isOutdated(engine: Engine, peer: PeerRuntime, serviceClass: ServiceClass): boolean {
  const {config, nowMs} = engine;
  const leaseCount = leasesOf(config).length;
  if (!peer.left && !isOff(peer)) return false;
  if (isCountedOut(engine, peer) || seesLease(engine, peer)) return false;
  const isFenced = peer.fence.state === 'confirmed';
  if (!peer.left && !isFenced) return true;
  if (leaseCount === 0) return false;
  // A later daemon takes nothing over before it has listened for a dead time.
  const ageMs = isFenced ? nowMs - peer.fence.sinceMs : (heardAgeMs(engine, peer) ?? Infinity);
  if (ageMs < promiseMs(config)) return false;
  const leased = {
    leaseCount,
    mayAttest: mayAttestP3(engine),
    byMajority: isLeasedByMajority(config),
  };
  return isBoundByLease({serviceClass, nodeCount: 2, ...leased});
}

function seesLease(engine: Engine, peer: PeerRuntime): boolean {
  const {config, media, peerView, nowMs} = engine;
  if (isLeasedByMajority(config)) return hasQuorum(engine) === true;
  const seen = config.disks.filter(({id, deadMs}) => {
    const readMs = media.find((medium) => medium.id === id)?.readMs ?? -Infinity;
    const fault = peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id);
    // A new node may get the slot of one that was removed, with that node's last heartbeat in it.
    return nowMs - readMs < deadMs && (fault === null || peer.confirmedDead?.by === byAddition);
  });
  return isHeld(engine) || seen.length * 2 > config.disks.length;
}
