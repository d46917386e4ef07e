/**
 * Sends this node's requests to the witness, and handles the responses (docs/reference/rules.md).
 * Only one request is pending at a time, and a timeout is never taken as proof of anything.
 *
 * `witness.rows` is our copy of the witness's entries. A node can have four:
 * - `present` exists while the node holds its lease in etcd. The node creates it with the request
 *   `acquire`, keeps it with `renew`, and gives it up with `release`.
 * - `member` is permanent. It says what the others must know before a takeover, such as which
 *   services would outlive the node's lease.
 * - `term` says whether the short or the long lease applies (it is unrelated to a term in Raft).
 *   With `lease = short`, a healthy node has the short one, and requests the long one when it is in
 *   trouble.
 * - `mark` is a *takeover claim* that another node has written against this one.
 *
 * For example, node1 is unreachable, and node2 wants to take over:
 * 1. node2 adds node1 to `witness.wanted`, and so sends the request `mark`.
 * 2. The witness accepts the claim only if node1 has no lease in etcd, or if node2 has found that
 *    node1's short lease has expired. The accepted claim is node2's proof that the lease has ended,
 *    until node1 shows a sign of life (`discardTakeoverClaim`).
 * 3. If node1 reaches the witness again, it finds the claim (`markedUs`). It then requests no new
 *    lease while it may still run a service that node2 could start (`mayAcquire`).
 */

import type {
  WitnessAnswer,
  WitnessOutcome,
  WitnessQuestion,
  WriteFault,
} from '../../arbitration/witness.ts';
import {heldMs, markEveryMs} from '../../config/times/inequalities.ts';
import type {WitnessConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isMemberWritten, memberOf, memberToWrite} from './witness-member.ts';
import {noteLeaseHeld} from './last-node.ts';
import {noteRequestStored, leaseLengthRequest} from './lease-request.ts';
import {revisionsForEarlyClaim} from '../../ownership/short-lease.ts';
import {holdsWitnessLease} from '../../ownership/witness.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {WitnessRuntime} from '../../state/own-leases.ts';
import type {Engine} from '../../state/state.ts';
import {mayRunAndBeTakenOver} from '../guard/takeover-risk.ts';
import {noteWitnessRows} from '../../ownership/endings.ts';
import {needsNoProof} from '../../state/instances.ts';
import {WitnessLease} from '../../state/witness-lease.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {whyNoLease} from '../../ownership/store-trust.ts';
import {
  checkWitnessAnswer,
  isWitnessTestUnfinished,
  refreshWitnessReceipt,
} from '../stores/witness-access.ts';
import {adoptWitnessRecords, doubtRecordsIfLeaseLost} from '../replication/adopt-records.ts';

/** How many ms after its timeout a response is still accepted. */
export const lateMs = 2_000;
/** A lease id is this daemon's random nonce times this factor, plus a counter. */
const idsPerNonce = 2n ** 31n;

/**
 * Returns the initial state, in which this node has no lease and its first request is due at once.
 */
export function createWitness(nowMs: number): WitnessRuntime {
  return {
    bornMs: nowMs,
    lease: new WitnessLease(),
    fault: null,
    write: {atMs: nowMs, fault: null, lostCount: 0},
    warnings: {},
    answeredMs: null,
    revision: 0,
    rows: new Map(),
    asked: null,
    questions: 0,
    nextMs: nowMs,
    nextMarkMs: nowMs,
    wanted: new Set(),
    lastSignMs: new Map(),
    markedUs: null,
    written: null,
    positionsSent: {atMs: nowMs, positions: undefined},
    releasing: 'no',
  };
}

/** Returns the next time at which `sendDueWitnessRequest` has something to do. */
export function witnessDueMs(engine: Engine): number {
  const {witness, config, leaving, ownLease} = engine;
  if (config.witness === null || leaving === 'gone') return Infinity;
  if (witness.asked !== null) return witness.asked.untilMs;
  // The release of our lease is either due (`asked`), or finished (`over`), after which nothing
  // more is sent.
  if (witness.releasing !== 'no') return witness.releasing === 'asked' ? -Infinity : Infinity;
  const hasClaimToWrite = witness.wanted.size > 0 && witness.lease.id !== null;
  const leaseLengthDueMs = leaseLengthRequest(engine) === null ? Infinity : ownLease.nextWriteMs;
  return Math.min(
    witness.nextMs,
    leaseLengthDueMs,
    hasClaimToWrite ? witness.nextMarkMs : Infinity,
  );
}

/**
 * Records a sign of life from a peer, and discards any takeover claim of ours against that peer.
 */
export function discardTakeoverClaim({witness, nowMs}: Engine, peer: NodeName): void {
  witness.lastSignMs.set(peer, nowMs);
  witness.lease.unmark(peer);
  witness.wanted.delete(peer);
}

/**
 * Sends a request to the witness if one is due. The engine calls this once per step, and `beat` is
 * true if a regular heartbeat is due in that step.
 */
export function sendDueWitnessRequest(engine: Engine, beat: boolean): void {
  const {witness, config, nowMs} = engine;
  if (config.witness === null || engine.leaving === 'gone') return;
  if (witness.asked !== null && nowMs < witness.asked.untilMs) return;
  // A request that is still pending here has timed out. Forget it, so that a late response is
  // ignored. If the request was to release our lease, treat the release as finished and do not
  // retry it.
  if (witness.asked?.question.kind === 'release') witness.releasing = 'over';
  witness.asked = null;
  // Send the most urgent request. The order is:
  // - The release of our lease.
  // - A change between the short and the long lease (own-lease.ts).
  // - The regular request. It is sent early if what we publish about this node (its `member`
  //   record) has changed, or if a receipt test (stores/receipts.ts) is unfinished.
  // - A takeover claim.
  if (witness.releasing !== 'no') return sendRelease(engine, config.witness);
  const leaseLengthWrite = nowMs < engine.ownLease.nextWriteMs ? null : leaseLengthRequest(engine);
  if (leaseLengthWrite !== null) {
    // Pause between attempts, so that a write that keeps failing leaves time for lease renewals.
    engine.ownLease.nextWriteMs = nowMs + 2 * config.witness.timeoutMs;
    return sendRequest(engine, config.witness, leaseLengthWrite);
  }
  const hasMemberChanged = beat && witness.lease.id !== null && memberToWrite(engine) !== null;
  if (nowMs >= witness.nextMs || hasMemberChanged || (beat && isWitnessTestUnfinished(engine))) {
    witness.nextMs = nowMs + config.witness.renewMs;
    sendRequest(engine, config.witness, regularRequest(engine, config.witness));
    return;
  }
  if (nowMs >= witness.nextMarkMs) sendNextTakeoverClaim(engine, config.witness);
}

/** Sends a takeover claim against the next peer for which one is `wanted`, if there is one. */
function sendNextTakeoverClaim(engine: Engine, config: WitnessConfig): void {
  const {witness, nowMs} = engine;
  const [peer] = witness.wanted;
  const leaseId = witness.lease.id;
  if (peer === undefined || leaseId === null) return;
  witness.wanted.delete(peer);
  // Each call sends the claim against one peer. Start the pause between claims only when no peer is
  // left in `wanted`, because the remaining claims would otherwise be delayed.
  if (witness.wanted.size === 0) witness.nextMarkMs = nowMs + markEveryMs(config.ttlMs);
  // In the witness's entries, `life` is the incarnation of the daemon that wrote them.
  const entry = {by: engine.node, life: engine.incarnation};
  const known = engine.peers.get(peer);
  // If the peer's short lease has expired, the claim need not wait for its lease in etcd to end.
  const short = known && revisionsForEarlyClaim(engine, known);
  sendRequest(engine, config, {kind: 'mark', peer, leaseId, entry, ...(short && {short})});
}

/**
 * Releases our lease, so that the peers need not wait for it to expire. Call this only when no
 * service runs here and none will start, and repeat the call until it returns true. It returns
 * false while the release request is pending.
 */
export function releaseWitnessLease({witness, config}: Engine): boolean {
  if (config.witness === null || witness.releasing === 'over') return true;
  if (witness.lease.id === null && witness.releasing === 'no') return true;
  if (witness.releasing === 'no') witness.releasing = 'asked';
  return false;
}

/**
 * Asks the witness to end our lease. The request is sent only once, because if it fails, the lease
 * expires by itself.
 */
function sendRelease(engine: Engine, config: WitnessConfig): void {
  const {witness} = engine;
  const leaseId = witness.lease.id;
  if (leaseId === null) witness.releasing = 'over';
  if (witness.releasing === 'over' || leaseId === null) return;
  sendRequest(engine, config, {
    kind: 'release',
    leaseId,
    member: {...memberOf(engine, config), left: true},
  });
  dropLease(engine);
}

/** Sends a request to the witness, and remembers it as the pending one. */
function sendRequest(engine: Engine, config: WitnessConfig, question: WitnessQuestion): void {
  const {witness, nowMs} = engine;
  // The stored `member` record is unknown from now on, because the write may succeed even if no
  // response arrives. That does not matter if the write changes only the confirmed positions.
  if (question.kind === 'renew' && question.member !== null && !isMemberWritten(engine))
    witness.written = null;
  if ('member' in question && question.member)
    witness.positionsSent = {atMs: nowMs, positions: question.member.confirmed};
  witness.questions += 1;
  const id = witness.questions;
  witness.asked = {id, question, untilMs: nowMs + config.timeoutMs + lateMs};
  engine.out.push({type: 'ask-witness', id, question});
}

/**
 * Returns the regular request: a renewal if this node holds a lease, an acquisition if it may
 * acquire one, and otherwise a plain read.
 */
function regularRequest(engine: Engine, config: WitnessConfig): WitnessQuestion {
  const {witness, node, incarnation: life, nonce} = engine;
  if (witness.lease.id !== null) {
    const test = isTestWriteDue(engine, config) && {testsWrite: true as const};
    return {
      kind: 'renew',
      leaseId: witness.lease.id,
      member: memberToWrite(engine),
      ...test,
    };
  }
  // `rows` is our copy of each node's entries on the witness.
  const own = witness.rows.get(node);
  if (own === undefined || !mayAcquire(engine)) return {kind: 'read'};
  // The acquisition is a compare-and-swap on the revisions of our lease entry (`present`) and of
  // any claim against us, as we last read them.
  const count = BigInt((engine.hash + witness.questions) % Number(idsPerNonce));
  return {
    kind: 'acquire',
    leaseId: String(BigInt(nonce) * idsPerNonce + count + 1n),
    ttlMs: config.ttlMs,
    nodeRevision: own.present?.revision ?? 0,
    markRevision: own.mark?.revision ?? 0,
    entry: {life, nonce},
    member: memberOf(engine, config),
  };
}

/**
 * Returns true if this node may request a lease. If a peer has written a takeover claim against
 * this node, that peer may be about to start our services. A new lease is then safe in only two
 * cases:
 * - No service that could fail over may be running here.
 * - Every peer has acknowledged a heartbeat that we sent after seeing the claim. Receiving that
 *   heartbeat has made the peer discard its claim.
 */
function mayAcquire(engine: Engine): boolean {
  const {witness, peers, peerView, services} = engine;
  // `markedUs` is set while the witness has a takeover claim against this node.
  const {markedUs} = witness;
  if (isNameInUseElsewhere(engine)) return false;
  if (markedUs === null) return true;
  // A service is harmless if it has no other node, if it may start elsewhere without a proof
  // anyway, or if it is known that it cannot be both running here and taken over.
  const isIdle = services.every(
    (service) =>
      service.config.nodes.length < 2 ||
      needsNoProof(service) ||
      (service.state !== 'UNKNOWN' && !mayRunAndBeTakenOver(engine, service)),
  );
  // `echoSentMs` is when we sent the newest heartbeat that the peer has acknowledged.
  return (
    isIdle || [...peers.keys()].every((peer) => (peerView.echoSentMs(peer) ?? -1) > markedUs.seenMs)
  );
}

/**
 * True if a daemon on another machine holds the lease under this node's name. A lease left by our
 * own previous daemon does not count. It is recognized by a lower `life` (incarnation), the number
 * that grows with each start of a node's daemon.
 */
function isNameInUseElsewhere({witness, node, incarnation, nonce}: Engine): boolean {
  const present = witness.rows.get(node)?.present ?? null;
  if (present === null || present.life < incarnation) return false;
  return present.life > incarnation || present.nonce !== nonce;
}

/** Handles the response to the pending request. A response to any other request is ignored. */
export function onWitnessAnswer(engine: Engine, answer: WitnessAnswer): void {
  const {witness, config} = engine;
  const {asked} = witness;
  if (asked === null || asked.id !== answer.id || config.witness === null) return;
  witness.asked = null;
  const {outcome, issuedMs} = answer;
  if (asked.question.kind === 'release') {
    witness.releasing = 'over';
    return;
  }
  if (!outcome.ok) return onRequestFailed(engine, outcome);
  checkWitnessAnswer(engine, outcome, issuedMs);
  // Treat the response as a failure if this witness is no longer trusted to grant leases.
  const distrust = whyNoLease(engine, config.witness.id);
  if (distrust !== null)
    return onRequestFailed(engine, {ok: false, fault: 'foreign', detail: distrust});
  adoptEntries(engine, outcome, issuedMs);
  if (isNameInUseElsewhere(engine)) {
    const detail = `another machine holds a lease under this node's name (${engine.node})`;
    return onRequestFailed(engine, {ok: false, fault: 'foreign', detail});
  }
  if (witness.fault?.kind === 'unreachable') rescheduleAfterOutage(engine);
  witness.fault = null;
  const wasHeld = holdsWitnessLease(engine);
  applyResponse(engine, config.witness, {question: asked.question, issuedMs, outcome});
  refreshWitnessReceipt(engine, {isAnswered: true});
  logLeaseChange(engine, wasHeld);
}

/** Updates our copy of the witness's entries, and acts on what they say about each node. */
function adoptEntries(
  engine: Engine,
  outcome: CompletedRequest['outcome'],
  issuedMs: number,
): void {
  const {witness} = engine;
  witness.revision = outcome.revision;
  witness.warnings = outcome.warnings ?? {};
  const gapMs = issuedMs - (witness.answeredMs ?? -Infinity);
  witness.answeredMs = issuedMs;
  witness.rows = new Map(outcome.rows.map((row) => [row.node, row]));
  noteWitnessRows(engine, gapMs);
  noteClaimAgainstUs(engine);
  adoptWitnessRecords(engine);
}

/** Reschedules the waiting writes when the witness has become reachable again. */
function rescheduleAfterOutage({witness, ownLease, config, nowMs}: Engine): void {
  // The same outage may have cut off the other nodes, so give them two heartbeat intervals to
  // reconnect before writing a takeover claim.
  witness.nextMarkMs = Math.max(witness.nextMarkMs, nowMs + 2 * config.timing.beatMs);
  // A change between the short and the long lease is written at once, unless writes are failing.
  if (witness.write.fault === null) ownLease.nextWriteMs = nowMs;
}

/** A request, the time when it was sent, and its successful response. */
interface CompletedRequest {
  readonly question: WitnessQuestion;
  readonly issuedMs: number;
  readonly outcome: WitnessOutcome & {readonly ok: true};
}

/** Applies a valid response, according to the kind of request that it answers. */
function applyResponse(engine: Engine, config: WitnessConfig, answered: CompletedRequest): void {
  const {witness, nowMs} = engine;
  const {question, issuedMs, outcome} = answered;
  // `outcome.done` is false if the witness has answered but has not carried out the request.
  switch (question.kind) {
    case 'release':
      return;
    case 'read':
      // The response has updated our copy of the witness's entries. If this node is now allowed to
      // acquire a lease, request it at once. Otherwise try again later.
      witness.nextMs = mayAcquire(engine) ? nowMs : nowMs + config.timeoutMs;
      return;
    case 'acquire':
      if (outcome.done) noteLeaseGranted(engine, config, answered);
      else witness.nextMs = nowMs + config.timeoutMs;
      return;
    case 'renew':
      if (outcome.done) noteLeaseGranted(engine, config, answered);
      else dropLease(engine);
      return;
    case 'term':
      // This request wrote whether our lease is short or long. Only the long lease needs a
      // confirmation, because we must not rely on it before the witness has stored the request.
      if (question.entry.isShort) return;
      return outcome.done ? noteRequestStored(engine, config.id) : dropLease(engine);
    case 'mark': {
      const {peer, leaseId} = question;
      // The claim is void if the peer has shown a sign of life since it was sent, or if our own
      // lease has changed.
      const isLate =
        issuedMs <= (witness.lastSignMs.get(peer) ?? -1) || leaseId !== witness.lease.id;
      if (!outcome.done || isLate) return;
      const revision = outcome.revision;
      witness.lease.mark(peer, {revision, atMs: nowMs});
      const why = cause(
        'arbiter-granted',
        `the witness confirms that the lease of ${peer} has ended (revision ${revision})`,
      );
      record(engine, {kind: 'peer', service: null, cause: why, data: {peer, revision}});
    }
  }
}

/**
 * Records a lease that the witness has granted or renewed. It counts from when the request was
 * sent.
 */
function noteLeaseGranted(
  engine: Engine,
  config: WitnessConfig,
  {question, issuedMs, outcome}: CompletedRequest,
): void {
  const {witness} = engine;
  if (question.kind !== 'acquire' && question.kind !== 'renew') return;
  const ttlMs = Math.min(config.ttlMs, outcome.grantedMs ?? config.ttlMs);
  const untilMs = issuedMs + heldMs(ttlMs, engine.config.timing.clockErrorRatio);
  if (question.kind === 'acquire') witness.lease.acquire(question.leaseId, untilMs);
  else witness.lease.renew(untilMs);
  if (question.member !== null) witness.written = question.member;
  noteLeaseHeld(engine);
  if (question.kind === 'acquire' || question.testsWrite === true) {
    noteWriteResult(witness, outcome.writeFault ?? null, issuedMs);
  }
  if (question.kind === 'acquire') witness.nextMs = engine.nowMs + config.renewMs;
}

/**
 * Drops our lease, because the witness has revoked it or this node is giving it up. Services that
 * need the lease must stop now, even if it has not yet expired by our own clock.
 */
function dropLease(engine: Engine): void {
  const {witness} = engine;
  witness.lease.lose();
  witness.nextMs = engine.nowMs;
}

/** Notes whether the witness holds a takeover claim against this node. */
function noteClaimAgainstUs(engine: Engine): void {
  const {witness, node, nowMs} = engine;
  const revision = witness.rows.get(node)?.mark?.revision;
  if (revision === undefined) witness.markedUs = null;
  else if (witness.markedUs?.revision !== revision) {
    witness.markedUs = {revision, seenMs: nowMs};
    doubtRecordsIfLeaseLost(engine, new NodeLease(engine));
    // A peer has written a new claim against this node. If services run here, we can request a new
    // lease only after every peer has acknowledged a heartbeat that was sent from now on (see
    // `mayAcquire`). So send a heartbeat at once.
    engine.announce = true;
  }
}

/**
 * Handles a failed request to the witness, and schedules a retry. Normally our lease stays valid
 * until it expires by our own clock. But the fault `foreign` means that we cannot rely on this
 * witness, for example because a different etcd cluster has answered. In that case we drop the
 * lease at once.
 */
function onRequestFailed(engine: Engine, {fault: kind, detail}: Fault): void {
  const {witness, config, nowMs} = engine;
  const wasHeld = holdsWitnessLease(engine);
  witness.fault = {kind, detail};
  if (kind === 'foreign') {
    dropLease(engine);
    witness.lease.distrust();
    if (engine.lastLease !== null) engine.lastLease.witnessMs = -Infinity;
  }
  const {timeoutMs = 0} = config.witness ?? {};
  const pauseMs = kind === 'unreachable' ? timeoutMs / 4 : timeoutMs;
  witness.nextMs = nowMs + pauseMs;
  logLeaseChange(engine, wasHeld);
}

type Fault = WitnessOutcome & {readonly ok: false};

/** Records in the journal and the log that the lease was gained or lost. */
function logLeaseChange(engine: Engine, wasHeld: boolean): void {
  const {witness, config} = engine;
  const holds = holdsWitnessLease(engine);
  if (holds === wasHeld) return;
  const id = config.witness?.id ?? '';
  const detail = witness.fault?.detail ?? 'this node has lost its lease';
  const why = holds
    ? cause(
        'arbiter-back',
        `the witness: lease ${witness.lease.id ?? ''} at revision ${witness.revision}`,
      )
    : cause('arbiter-lost', `the witness: ${detail}`);
  record(engine, {
    kind: 'link',
    service: null,
    cause: why,
    data: {arbiter: id, holds, revision: witness.revision},
  });
  notice(engine, holds ? 'info' : 'warning', null, why);
}

/**
 * How many consecutive test writes must time out before that counts as a fault. One timeout is not
 * enough, because a test write gets only the time that is left after the renewal.
 */
const writeTimeoutsMin = 3;

/**
 * Returns true if the next renewal should include a test write. An etcd that is out of space still
 * renews leases, but refuses the claim that a takeover needs. So writing is tested once per `ttl`,
 * and with each renewal after a failed test. A failed test never causes the loss of the lease.
 */
function isTestWriteDue({witness, nowMs}: Engine, {ttlMs, renewMs}: WitnessConfig): boolean {
  return witness.write.fault !== null || nowMs - witness.write.atMs > ttlMs - renewMs / 2;
}

/**
 * Records the result of a write. A refusal counts at once, but a timeout only if it is repeated.
 */
function noteWriteResult(witness: WitnessRuntime, fault: WriteFault | null, atMs: number): void {
  const lostCount = fault?.isRefused === false ? witness.write.lostCount + 1 : 0;
  const counts = lostCount === 0 || lostCount >= writeTimeoutsMin;
  witness.write = counts ? {atMs, fault, lostCount} : {...witness.write, lostCount};
}
