/**
 * Verifies that all nodes see the same data in a *store* of leases, that is, in a heartbeat disk, a
 * bucket or the witness.
 *
 * Heartbeats on the network links carry a *receipt*, which gives the position (the sequence number)
 * of the sender's last confirmed write. A read that starts after the receipt has arrived must
 * return that write or a newer one. To catch even a short replication lag, a node regularly runs a
 * *test*: it sends the receipt as soon as the write is confirmed, and its peers read at once. A
 * peer that has not verified the store yet asks for a test without delay, by setting `wantsTest` in
 * its own receipt.
 *
 * For example, node1 writes heartbeat 57 to the disk and sends the receipt 57. If node2 then reads
 * 56 from node1's area of that disk, the two nodes do not see the same disk.
 *
 * The checks put a store into one of three states:
 * - It is *verified* with a peer once it has passed a test with that peer. This is saved for the
 *   next daemon, unlike `hasPassed`, which says that this daemon has seen it pass.
 * - It is *unverified* before that, and after a failed check that may have a harmless cause (see
 *   `noteMiss`). It still grants leases, but is normally no proof that the peer has stopped.
 * - It is *disqualified* if it has clearly returned outdated data. It then gives neither leases nor
 *   proof, until an operator resets or replaces it.
 *
 * For each peer, `peerStateOnStore` holds its latest receipt (`reported`) and the receipt that the
 * next read is checked against (`awaited`).
 */

import type {DiskId} from '../../base/common/ids.ts';
import type {Frame, Receipt} from '../../heartbeat/types.ts';
import {needsTest} from '../../ownership/store-trust.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {StoreTrust, Version} from '../../state/store-trust.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {mediumOf, sendBeatAtOnce, type Engine} from '../../state/state.ts';
import {peerStateOnStore, saveTrust} from './saved-trust.ts';

/** A test costs a heartbeat and a read, so a verified store is tested at most this often. */
const testEveryMs = 9_000;

/**
 * Records that the store has confirmed our access at `position`, and starts a test if one is due.
 */
export function noteConfirmed(engine: Engine, trust: StoreTrust, position: number): void {
  const {peers, config, nowMs} = engine;
  const isRegularTestDue = position !== trust.position && nowMs >= trust.nextTestMs;
  trust.position = position;
  const readers = [...peers.values()].filter(isAlive);
  if (config.links.length === 0 || readers.length === 0) return;
  const isWanted = readers.some(({name}) => trust.peers.get(name)?.reported?.wantsTest === true);
  // `isTestDue` means that a test is already waiting for the next heartbeat.
  if (trust.isTestDue || !(isRegularTestDue || isWanted)) return;
  trust.isTestDue = true;
  trust.nextTestMs = nowMs + testEveryMs;
  // Send an extra heartbeat now, which carries the receipt.
  sendBeatAtOnce(engine);
}

/**
 * Returns the receipts for the heartbeats that are about to be sent on the network links. A test
 * that was waiting counts as sent from now on.
 */
export function takeReceipts(engine: Engine): readonly Receipt[] {
  const peers = [...engine.peers.values()].filter(isAlive);
  return [...engine.trust.values()].map((trust): Receipt => {
    const {hash: store, position, isTestDue: isTest} = trust;
    trust.isTestDue = false;
    const wantsTest = peers.some((peer) => needsTest(engine, trust, peer));
    const isDisqualified = trust.disqualified !== null;
    const isReplaced = trust.brokenMs > -Infinity && !trust.isFirstUse && trust.verified.size === 0;
    return {
      medium: store,
      position,
      isTest,
      wantsTest,
      isDisqualified,
      ...(isReplaced && {isReplaced}),
    };
  });
}

/**
 * Returns entries that only say which stores are disqualified, for heartbeats that carry no
 * receipts.
 */
export function disqualifiedStores({trust}: Engine): readonly Receipt[] {
  const bare = {position: 0, isTest: false, wantsTest: false, isDisqualified: true};
  const media = [...trust.values()].filter(({disqualified}) => disqualified !== null);
  return media.map(({hash}) => ({medium: hash, ...bare}));
}

/**
 * Processes the receipts in a peer's newest heartbeat. They can be checked only if `isOnLink` is
 * true, which means that the heartbeat is recent and arrived on a network link.
 */
export function hearReceipts(
  engine: Engine,
  peer: PeerRuntime,
  {frame, isOnLink}: {readonly frame: Frame; readonly isOnLink: boolean},
): void {
  for (const trust of engine.trust.values()) {
    const onMedium = peerStateOnStore(trust, peer.name);
    const receipt = frame.receipts?.find(({medium: store}) => store === trust.hash) ?? null;
    const before = onMedium.reported;
    // That the peer has disqualified the store, or no longer does, counts from any heartbeat.
    const hasChanged = (receipt?.isDisqualified ?? false) !== (before?.isDisqualified ?? false);
    if (hasChanged || isOnLink) onMedium.reported = receipt;
    if (!isOnLink) continue;
    if (receipt?.wantsTest === true && before?.wantsTest !== true)
      mediumOf(engine, trust.id).nextWriteMs = engine.nowMs;
    awaitReceipt(engine, trust, {peer, frame, receipt});
  }
}

/** Remembers a peer's receipt, so that the next read of the store is checked against it. */
function awaitReceipt(
  engine: Engine,
  trust: StoreTrust,
  heard: {readonly peer: PeerRuntime; readonly frame: Frame; readonly receipt: Receipt | null},
): void {
  const {peer, frame, receipt} = heard;
  const onMedium = peerStateOnStore(trust, peer.name);
  // Ignore the receipt if the peer has a different configuration, in which the same section name
  // may refer to a different store.
  const isComparable = frame.configDigest === engine.config.digest && trust.disqualified === null;
  if (receipt === null || receipt.position === 0 || !isComparable) {
    onMedium.awaited = null;
    return;
  }
  // Keep an earlier receipt until a read has checked it. Only a new test replaces it, and the same
  // test arrives once on each link.
  const earlier = onMedium.awaited?.receipt;
  const isRepeated = earlier?.isTest === true && earlier.position === receipt.position;
  if (earlier !== undefined && (!receipt.isTest || isRepeated)) return;
  onMedium.awaited = {receipt, incarnation: frame.incarnation, heardMs: engine.nowMs};
  if (receipt.isTest) engine.out.push({type: 'read-slots', disk: trust.id as DiskId});
}

/** One read of a peer's entry. `issuedMs` is when the read began. */
interface Read {
  readonly peer: PeerRuntime;
  readonly issuedMs: number;
  /** The version of the peer's writes that the read has returned. */
  readonly shown: Version;
}

/**
 * Checks the result of a read against the peer's receipt, if the receipt arrived before the read.
 */
export function checkReceipt(engine: Engine, trust: StoreTrust, read: Read): void {
  const {peer, issuedMs, shown} = read;
  const onMedium = peerStateOnStore(trust, peer.name);
  const {awaited} = onMedium;
  if (awaited === null || issuedMs < awaited.heardMs) return;
  onMedium.awaited = null;
  // Skip the check while two machines use the peer's name. They overwrite each other's entries,
  // which is not the store's fault.
  if (engine.peerView.twinMs(peer.name, engine.nowMs) > 0) return;
  const {receipt, incarnation} = awaited;
  // Positions are comparable only within one run of the peer's daemon (an incarnation). An entry
  // from a later run says nothing, and one from an earlier run counts as position 0.
  if (shown.incarnation > incarnation) return;
  const position = shown.incarnation === incarnation ? shown.sequence : 0;
  if (position < receipt.position) return noteMiss(engine, trust, {peer, receipt, position});
  if (!receipt.isTest) return;
  onMedium.missedAt = null;
  onMedium.hasPassed = true;
  setVerified(engine, trust, {peer, isVerified: true});
}

/**
 * Handles a read that lacks a confirmed write. If the store has already passed a test between the
 * two running daemons, it is disqualified at once.
 *
 * Otherwise one node may just have been attached to a copy of the disk, which an operator can undo,
 * so the store only loses its verification. It is disqualified if it then advances and still fails
 * the next test, because only a replica or a cache lags behind like that.
 */
function noteMiss(
  engine: Engine,
  trust: StoreTrust,
  miss: {readonly peer: PeerRuntime; readonly receipt: Receipt; readonly position: number},
): void {
  const {peer, receipt, position} = miss;
  const onMedium = peerStateOnStore(trust, peer.name);
  // An earlier pass counts only if the peer does not itself ask for a test, and the read has
  // returned an entry of the peer's current daemon (a position above 0).
  const hadPassed = onMedium.hasPassed && trust.verified.has(peer.name);
  const wasVerified = hadPassed && !receipt.wantsTest && position > 0;
  // `missedAt` is the position that the store showed when it last failed a test.
  const isLagging = receipt.isTest && position > (onMedium.missedAt ?? Infinity);
  if (wasVerified || isLagging) {
    const write = `a write that ${peer.name} had already confirmed`;
    return disqualify(engine, trust, `a read on ${engine.node} did not return ${write}`);
  }
  if (receipt.isTest) onMedium.missedAt = position;
  setVerified(engine, trust, {peer, isVerified: false});
}

/** Records and saves whether the store is known to be shared with the peer. */
function setVerified(
  engine: Engine,
  trust: StoreTrust,
  {peer, isVerified}: {readonly peer: PeerRuntime; readonly isVerified: boolean},
): void {
  if (trust.verified.has(peer.name) === isVerified) return;
  if (isVerified) trust.verified.add(peer.name);
  else trust.verified.delete(peer.name);
  saveTrust(engine);
}

/**
 * Disqualifies a store, so that it gives this node neither a lease nor a proof for a takeover. The
 * disqualification is saved, and survives a restart.
 */
export function disqualify(engine: Engine, trust: StoreTrust, why: string): void {
  if (trust.disqualified !== null) return;
  trust.disqualified = why;
  trust.position = 0;
  trust.verified.clear();
  const found = cause('medium-disqualified', `${trust.id} is disqualified, because ${why}`);
  record(engine, {kind: 'link', service: null, cause: found, data: {medium: trust.id}});
  saveTrust(engine);
  notice(engine, 'alarm', null, found);
  engine.announce = engine.guard.needsFullUpdate = true;
}
