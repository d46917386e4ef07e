/**
 * Verifies each response of the witness. The witness can be trusted to store leases only if it was
 * not replaced or restored (history.ts), and if all nodes see the same data in it (receipts.ts).
 *
 * The second check uses *receipts*. For example, node1 has a lease and has seen etcd revision 57:
 * 1. node1's heartbeats carry the receipt 57, in the field `position`.
 * 2. node2 keeps the receipt as `awaited`, together with the time of its arrival (`heardMs`).
 * 3. A read that node2 sends afterwards (at `issuedMs`) must show revision 57 or later, and
 *    node1's entries. If it does not, the two nodes do not use the same etcd.
 *
 * A *test* is the same exchange without any delay: the receipt is sent at once, and the peer reads
 * at once, which reveals even a short replication lag. A node asks for a test with `wantsTest`.
 *
 * A response has one `row` for each node. In it, `present` is the entry that exists while the node
 * holds a lease, and `member` is the permanent entry that the node wrote when it joined.
 *
 * A failed check has one of two results. A witness that is *disqualified* is not used until an
 * operator resets it. One whose *history is broken* proves nothing about earlier times. A peer's
 * receipt is not held against the witness while a second machine with that peer's name cannot be
 * ruled out (`twinMs` is above 0).
 */

import type {WitnessOutcome, WitnessRow} from '../../arbitration/witness.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {holdsWitnessLease} from '../../ownership/witness.ts';
import {isDown} from '../../state/reports.ts';
import type {StoreTrust} from '../../state/store-trust.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {
  acceptReplacedStore,
  acceptIfShared,
  breakHistory,
  isSharedWith,
  noteIdentity,
  noteVersion,
} from './history.ts';
import {checkReceipt, disqualify, noteConfirmed} from './receipts.ts';
import {peerStateOnStore} from './saved-trust.ts';

/** The key under which the revision of the whole etcd is tracked. No node can have this name. */
const wholeStore = '*';

/** Returns what this node has verified about the witness. */
function trustOf({trust, config}: Engine): StoreTrust {
  return trust.get(config.witness!.id)!;
}

/**
 * Runs all checks on a response. Call this for each valid response, before it is used for anything.
 */
export function checkWitnessAnswer(
  engine: Engine,
  {clusterId, revision, rows}: WitnessOutcome & {readonly ok: true},
  issuedMs: number,
): void {
  const trust = trustOf(engine);
  noteIdentity(engine, trust, clusterId);
  const see = (writer: string, sequence: number): void =>
    noteVersion(engine, trust, {writer, version: {incarnation: 0, sequence}});
  see(wholeStore, revision);
  // Check each node's entry as well. After a restore, the global revision soon catches up, but the
  // nodes' entries stay old or missing.
  for (const {node, member} of rows) {
    if (member !== null) see(node, member.revision);
    // An entry also disappears if it was signed with a former cluster key. So a missing entry only
    // breaks the history, and does not cost this node its lease.
    else if (trust.seen.has(node)) breakHistory(engine, trust, `it has lost the entry of ${node}`);
  }
  for (const row of rows) {
    const peer = engine.peers.get(row.node);
    if (peer === undefined) continue;
    checkLease(engine, row, issuedMs);
    checkEntries(engine, row, {revision, issuedMs});
    // An etcd revision is global, so it is comparable whichever incarnation of the peer sent it.
    const shown = {incarnation: peer.incarnation, sequence: revision};
    checkReceipt(engine, trust, {peer, issuedMs, shown});
  }
  acceptIfShared(engine, trust);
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
  const trust = trustOf(engine);
  const isAtRisk =
    engine.services.some(runsExclusively) &&
    [...engine.peers.values()].some((peer) => mayUseOriginal(engine, trust, peer));
  if (!isAtRisk) acceptReplacedStore(engine, trust);
}

/** Returns true if the service may be running here, and must never run on two nodes. */
function runsExclusively({config, state, lease}: ServiceRuntime): boolean {
  const needsProof = proofRank(proofNeeded[config.serviceClass]) >= proofRank('P2');
  return needsProof && !isDown(state) && lease.suspension === null;
}

/** Returns true if the peer may be running, and is not known to use the same witness. */
function mayUseOriginal(engine: Engine, trust: StoreTrust, peer: PeerRuntime): boolean {
  return !peer.left && !isOff(peer) && !isSharedWith(engine, trust, peer);
}

/**
 * Disqualifies the witness if it shows no lease for a peer that evidently holds one.
 *
 * This detects two clones of one idle etcd, which can stay at the same revision. A peer sends
 * receipts only while it holds a lease, and that lease expires in the clone that the peer does not
 * use. A peer that had really lost its lease would stop sending receipts within one TTL, provided
 * that it is running. The clock of a paused machine may stand still, so that the peer still
 * believes in its lease when it wakes. The TTL is therefore counted anew after a gap in its
 * heartbeats.
 */
function checkLease(engine: Engine, {node, present, member}: WitnessRow, issuedMs: number): void {
  const {config, peers, peerView, nowMs} = engine;
  const trust = trustOf(engine);
  const mayBePaused = nowMs - peers.get(node)!.lastSignOfLifeMs > 2 * config.timing.beatMs;
  const onMedium = peerStateOnStore(trust, node);
  const memberRevision = member?.revision ?? 0;
  // Track since when the witness has shown the peer as a member without a lease (`leaseless`).
  if (present !== null || member === null) onMedium.leaseless = null;
  else if (mayBePaused || onMedium.leaseless?.memberRevision !== memberRevision)
    onMedium.leaseless = {sinceMs: nowMs, memberRevision};
  const {leaseless, awaited} = onMedium;
  if (leaseless === null || awaited === null || peerView.twinMs(node, nowMs) > 0) return;
  // The witness is wrong if the peer sent a receipt more than one TTL after its lease had
  // disappeared from the witness, and we received that receipt before this read.
  const isLater = awaited.sentAfterMs > leaseless.sinceMs + config.witness!.ttlMs;
  if (isLater && awaited.heardMs <= issuedMs)
    disqualify(engine, trust, `it does not show ${engine.node} the lease that ${node} holds`);
}

/**
 * Disqualifies the witness if a read lacks what a peer's receipt says that the peer has written.
 *
 * A single miss is enough, unless the witness has lost its data in the meantime. The reason is that
 * an idle witness is not written again, so a lagging mirror would pass every later test. Comparing
 * revisions is not sufficient, because two separate mirrors can reach the same revision from their
 * own nodes' writes. So the read must also show the entries that the peer wrote when it joined.
 */
function checkEntries(
  engine: Engine,
  {node, present, member}: WitnessRow,
  {revision, issuedMs}: {readonly revision: number; readonly issuedMs: number},
): void {
  const trust = trustOf(engine);
  const {awaited} = peerStateOnStore(trust, node);
  if (awaited === null || awaited.heardMs > issuedMs) return;
  // The entries are rightly missing if the witness was replaced, or has lost data since the
  // receipt.
  if (trust.replaced !== null || trust.brokenMs >= awaited.heardMs) return;
  // `life` is the incarnation, or run of the peer's daemon, that wrote the `member` entry.
  const hasJoined = present !== null || (member?.life ?? 0) >= awaited.incarnation;
  const isShown = hasJoined && revision >= awaited.receipt.position;
  if (!isShown && engine.peerView.twinMs(node, engine.nowMs) === 0)
    disqualify(
      engine,
      trust,
      `it does not show ${engine.node} the entries that ${node} has written`,
    );
}

/**
 * Updates the receipt for the witness in our heartbeats (`trust.position`), or withdraws it if the
 * witness has a fault or this node has no lease. Call this with `isAnswered` after each accepted
 * response, and without it before a heartbeat is sent.
 */
export function refreshWitnessReceipt(engine: Engine, {isAnswered = false} = {}): void {
  const {config, witness} = engine;
  if (config.witness === null) return;
  const trust = trustOf(engine);
  if (witness.fault !== null || !holdsWitnessLease(engine)) trust.position = 0;
  else if (isAnswered) noteConfirmed(engine, trust, witness.revision);
}

/**
 * Returns true if a test of the witness needs another request from this node, either to check a
 * peer's receipt or to send a receipt that a peer is asking for. Such a test normally finishes at
 * once, but not if its heartbeat is lost, or arrives before the node has its lease. Without another
 * request, the witness would then prove nothing until a lease is renewed, which may take minutes.
 */
export function isWitnessTestUnfinished(engine: Engine): boolean {
  const {config, peers} = engine;
  const trust = trustOf(engine);
  // A `position` of 0 means that the node has no lease, so it cannot take part in a test.
  if (trust.position === 0) return false;
  return [...peers.values()].some((peer) => {
    const {awaited, reported} = peerStateOnStore(trust, peer.name);
    if (awaited?.receipt.isTest === true) return true;
    const canTest = isAlive(peer) && peer.configDigest === config.digest;
    return canTest && reported?.wantsTest === true && reported.position > 0;
  });
}
