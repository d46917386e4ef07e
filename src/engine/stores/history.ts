/**
 * Detects that a *store* of leases (a heartbeat disk, a bucket or the witness) was replaced or
 * restored from a backup.
 *
 * Such a change has two separate consequences (ownership/store-trust.ts):
 * - The store's history is *broken* (`brokenMs`). It may have lost a takeover claim (a node's note
 *   that it is about to take over), or the record of which replica is the newest. So it never
 *   again proves anything about the time before this node noticed the change.
 * - The store is marked as *replaced* (`replaced` holds the reason). The other nodes may still be
 *   using the original, so it grants no lease. This ends as soon as they are known to use it too.
 *
 * A *disqualified* store is a different case. It has failed the *receipt test*, in which a peer
 * reports its last write over the network, and this node checks that it can read that write
 * (receipts.ts). `verified` lists the peers with which the store has passed that test.
 *
 * `StoreTrust` holds what this node knows about one store. Its field `seen` has the newest version
 * that was read from each node's *slot*, the area to which that node writes.
 */

import {cause, notice, record} from '../../state/emit.ts';
import {isOlderVersion, type StoreTrust, type Version} from '../../state/store-trust.ts';
import {isOff, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {saveTrust} from './saved-trust.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {isDown} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';

/**
 * Stores the identifier that the store reports, and marks the store as replaced if it had another
 * one before. Call this before any other result of the same access is used.
 */
export function noteIdentity(engine: Engine, trust: StoreTrust, identity: string): void {
  const before = trust.identity;
  if (before === identity) return;
  trust.identity = identity;
  if (before === null) return saveTrust(engine);
  // Lift any disqualification, because it applied to the store that has been replaced.
  trust.disqualified = null;
  noteReplaced(engine, trust, `its identifier has changed from ${before} to ${identity}`);
}

/**
 * Stores the version of an entry. If the entry has gone back to an older version, the store's
 * history is broken, and normally the store is also marked as replaced. Call this for each entry
 * that a read has returned.
 */
export function noteVersion(
  engine: Engine,
  trust: StoreTrust,
  {writer, version}: {readonly writer: string; readonly version: Version},
): void {
  const seen = trust.seen.get(writer);
  if (seen !== undefined && isOlderVersion(version, seen)) {
    const why = `the slot of ${writer} is older than one that this node had already read`;
    // A lower incarnation can also come from a reinstalled or cloned node. That breaks the history,
    // but must not cost this node its lease.
    const isOtherDaemon = version.incarnation > 0 && version.incarnation < seen.incarnation;
    // A peer that is upgraded from release 0.6 retires its entry before it writes its first slot.
    const mayBeUpgrade = seen.incarnation === 0 && version.sequence === 0;
    if (isOtherDaemon || mayBeUpgrade) breakHistory(engine, trust, why);
    else noteReplaced(engine, trust, why);
  }
  trust.seen.set(writer, version);
}

/** Marks a store as replaced, because it has turned out to be a different one or has lost data. */
export function noteReplaced(engine: Engine, trust: StoreTrust, why: string): void {
  trust.replaced = why;
  engine.guard.needsFullUpdate = true;
  breakHistory(engine, trust, why);
}

/**
 * Accepts a replaced store once the peers are known to use it too. A node that is known to be off
 * is not waited for, provided that another peer shares the store or an operator has confirmed all
 * of them dead.
 */
export function acceptIfShared(engine: Engine, trust: StoreTrust): void {
  if (trust.replaced === null) return;
  const peers = [...engine.peers.values()];
  const unverifiedPeers = peers.filter((peer) => !isSharedWith(engine, trust, peer));
  const isExcused = (peer: PeerRuntime): boolean =>
    peer.confirmedDead !== null ||
    (unverifiedPeers.length < peers.length && (peer.left || isOff(peer)));
  if (unverifiedPeers.every(isExcused)) acceptReplacedStore(engine, trust);
}

/**
 * Returns true if the peer is known to use this store. Normally a receipt test shows that
 * (receipts.ts). Without a working network link, the only evidence is that the peer's slot changes.
 */
function isSharedWith(engine: Engine, trust: StoreTrust, {name}: PeerRuntime): boolean {
  const slot = engine.peerView.tracksOf(name).find(({medium: store}) => store.id === trust.id);
  return trust.verified.has(name) || (slot !== undefined && slot.lastMs > trust.brokenMs);
}

/**
 * Accepts a witness that was rebuilt or restored. An operator does this with `ha daemon reload`.
 *
 * Reloads also happen for other reasons, such as `ha apply`, so a reload is no assurance that the
 * peers have stopped using the original. It therefore has no effect here if the new lease could
 * keep a service running that a peer is about to take over.
 */
export function acceptWitness(engine: Engine): void {
  if (engine.config.witness === null) return;
  const trust = engine.trust.get(engine.config.witness.id)!;
  const mayUseOriginal = (peer: PeerRuntime): boolean =>
    !peer.left && !isOff(peer) && !isSharedWith(engine, trust, peer);
  const isAtRisk =
    engine.services.some(runsExclusively) && [...engine.peers.values()].some(mayUseOriginal);
  if (!isAtRisk) acceptReplacedStore(engine, trust);
}

/** Returns true if the service may be running here, and must never run on two nodes. */
function runsExclusively({config, state, lease}: ServiceRuntime): boolean {
  const needsProof = proofRank(proofNeeded[config.serviceClass]) >= proofRank('P2');
  return needsProof && !isDown(state) && lease.suspension === null;
}

/** Lets a replaced store grant leases again. Its history stays broken. */
function acceptReplacedStore(engine: Engine, trust: StoreTrust): void {
  if (trust.replaced === null) return;
  trust.replaced = null;
  saveTrust(engine);
  const disk = engine.media.find(({id}) => id === trust.id);
  if (disk !== undefined) disk.nextWriteMs = engine.nowMs;
}

/**
 * Makes this node treat the store as a new one. The store must pass the receipt test with each peer
 * again, and supports no conclusion about earlier times.
 */
export function breakHistory(engine: Engine, trust: StoreTrust, why: string): void {
  const hadHistory = trust.verified.size > 0 || trust.seen.size > 0;
  trust.brokenMs = engine.nowMs;
  trust.isFirstUse = false;
  trust.seen.clear();
  trust.verified.clear();
  // Discard what was observed about each peer on the old store, such as an awaited receipt.
  for (const onMedium of trust.peers.values()) onMedium.awaited = onMedium.missedAt = null;
  if (hadHistory) {
    const detail = `${trust.id} is treated as new, because ${why}`;
    const broken = cause('medium-replaced', detail);
    record(engine, {kind: 'link', service: null, cause: broken, data: {medium: trust.id}});
    notice(engine, 'warning', null, broken);
  }
  saveTrust(engine);
}
