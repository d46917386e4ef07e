/** Applies the checks of history.ts and receipts.ts to the responses of the witness. */

import type {ArbiterOutcome, ArbiterRow} from '../../arbitration/arbiter.ts';
import {isHeld} from '../../ownership/arbiter.ts';
import type {MediumTrust} from '../../state/medium-trust.ts';
import type {Engine} from '../../state/state.ts';
import {accept, acceptIfShared, breakHistory, noteIdentity, noteVersion} from './history.ts';
import {checkReceipt, disqualify, noteConfirmed} from './receipts.ts';
import {onMediumOf} from './saved-trust.ts';

/** The name under which the revision of the whole etcd is kept. No node can have this name. */
const wholeStore = '*';

function trustOf({trust, config}: Engine): MediumTrust {
  return trust.get(config.arbiter!.id)!;
}

/** Call this for each valid response, before any conclusion is drawn from it. */
export function checkWitnessAnswer(
  engine: Engine,
  {clusterId, revision, rows}: ArbiterOutcome & {readonly ok: true},
  issuedMs: number,
): void {
  const trust = trustOf(engine);
  noteIdentity(engine, trust, clusterId);
  const see = (writer: string, sequence: number): void =>
    noteVersion(engine, trust, {writer, version: {incarnation: 0, sequence}});
  see(wholeStore, revision);
  // After a restore the revision soon catches up, but the nodes' entries stay old or missing.
  for (const {node, member} of rows) {
    if (member !== null) see(node, member.revision);
    // An entry also disappears if it was signed with a former key, so this costs no lease.
    else if (trust.seen.has(node)) breakHistory(engine, trust, `it has lost the entry of ${node}`);
  }
  for (const row of rows) {
    const peer = engine.peers.get(row.node);
    if (peer === undefined) continue;
    checkLease(engine, row, issuedMs);
    checkEntries(engine, row, {revision, issuedMs});
    // Revisions belong to the whole etcd, so they are valid for every daemon of the peer.
    const shown = {incarnation: peer.incarnation, sequence: revision};
    checkReceipt(engine, trust, {peer, issuedMs, shown});
  }
  acceptIfShared(engine, trust);
}

/** An operator who has rebuilt or restored the witness accepts it with `ha daemon reload`. */
export function acceptWitness(engine: Engine): void {
  if (engine.config.arbiter !== null) accept(engine, trustOf(engine));
}

/**
 * Two clones of one idle etcd can stay at the same revision. But a peer sends receipts only while
 * it holds a lease, and that lease expires in the clone that the peer does not use. A peer that has
 * really lost its lease knows that one TTL later at the latest.
 */
function checkLease(engine: Engine, {node, present, member}: ArbiterRow, issuedMs: number): void {
  const {config, peerView, nowMs} = engine;
  const trust = trustOf(engine);
  const onMedium = onMediumOf(trust, node);
  const memberRevision = member?.revision ?? 0;
  if (present !== null || member === null) onMedium.leaseless = null;
  else if (onMedium.leaseless?.memberRevision !== memberRevision)
    onMedium.leaseless = {sinceMs: nowMs, memberRevision};
  const {leaseless, awaited} = onMedium;
  if (leaseless === null || awaited === null || peerView.twinMs(node, nowMs) > 0) return;
  const isLater = awaited.sentAfterMs > leaseless.sinceMs + config.arbiter!.ttlMs;
  if (isLater && awaited.heardMs <= issuedMs)
    disqualify(engine, trust, `it does not show ${engine.node} the lease that ${node} holds`);
}

/**
 * An idle witness is not written again, so a mirror that has missed a peer's write would pass every
 * later test. One miss therefore disqualifies it, unless it has lost its data in the meantime. Two
 * mirrors can be at the same revision, because each counts the writes of its own node, so the read
 * must also show the entries with which the peer has joined.
 */
function checkEntries(
  engine: Engine,
  {node, present, member}: ArbiterRow,
  {revision, issuedMs}: {readonly revision: number; readonly issuedMs: number},
): void {
  const trust = trustOf(engine);
  const {awaited} = onMediumOf(trust, node);
  if (awaited === null || awaited.heardMs > issuedMs) return;
  if (trust.replaced !== null || trust.brokenMs >= awaited.heardMs) return;
  const hasJoined = present !== null || (member?.life ?? 0) >= awaited.incarnation;
  const isShown = hasJoined && revision >= awaited.receipt.position;
  if (!isShown && engine.peerView.twinMs(node, engine.nowMs) === 0)
    disqualify(
      engine,
      trust,
      `it does not show ${engine.node} the entries that ${node} has written`,
    );
}

/** Call this after each response that counts, and before a heartbeat is sent. */
export function refreshWitnessReceipt(engine: Engine, {isAnswered = false} = {}): void {
  const {config, arbiter} = engine;
  if (config.arbiter === null) return;
  const trust = trustOf(engine);
  if (arbiter.fault !== null || !isHeld(engine)) trust.position = 0;
  else if (isAnswered) noteConfirmed(engine, trust, arbiter.revision);
}
