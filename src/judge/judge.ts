/**
 * Decides whether this node may assume that a peer has stopped its services. This is a pure
 * function of the evidence, and implements rules D1-D27 of docs/reference/rules.md. It asks these
 * questions in turn, and the first one that applies decides:
 * - Does this node have a fault itself?
 * - Does the peer show a sign of life? Any sign vetoes every proof.
 * - Did the peer shut down or announce maintenance, or did an operator confirm that it is dead?
 * - Has the dead time (the heartbeat timeout) not passed yet?
 * - Has an operator frozen the peer, which turns off automatic actions?
 * - Is there enough proof that the peer has stopped?
 *
 * Proofs have five levels, and the class of a service determines which level it needs:
 * - P0: the peer is unreachable (enough for class `none`).
 * - P1: in addition, this node's own network works (class `address`).
 * - P2: the peer's lease has expired, so it has suspended or stopped its services (class
 *   `exclusive`).
 * - P3: in addition, the peer's watchdog has had time to reset it (class `data`).
 * - P4: the peer is powered off, or has shut down cleanly.
 *
 * Each `judge…` function returns a decision with its reason, or null if the next question must be
 * asked. Only the decision `take` permits the takeover.
 */

import {proofMeanings, byAddition} from '../base/common/proof.ts';
import type {ReasonCode} from '../base/common/reasons.ts';
import {proofNeeded, proofRank, refusal, take, type RuleDecision} from './types.ts';
import type {
  Evidence,
  JudgeInput,
  LinkEvidence,
  PeerEvidence,
  ProofClass,
  Verdict,
} from './types.ts';
import {hasChanged, remainingDiskDeadMs, signOfLife} from './signs-of-life.ts';
import {judgeLeases} from './leases.ts';

/**
 * Returns the verdict on one peer for one service, with its reason, the rules that decided, and the
 * evidence.
 */
export function judge(question: JudgeInput): Verdict {
  const evidence = summarizeEvidence(question.peer);
  const build = (part: RuleDecision): Verdict => ({
    decision: part.decision,
    proof: part.proof ?? 'P0',
    waitMs: part.waitMs ?? null,
    cause: {reason: part.reason, detail: part.detail},
    clauses: part.clauses,
    evidence,
  });
  return build(
    judgeOwnFaults(question) ??
      signOfLife(question.peer) ??
      judgeAnnouncements(question.peer) ??
      judgeDeadTime(question.peer) ??
      judgeFreeze(question.peer) ??
      explainPossibleRestart(question.peer, judgeProof(question)),
  );
}

/**
 * Blocks the takeover if this node has a fault itself: its daemon was stalled, or another machine
 * uses its name (rules D18, D21).
 */
function judgeOwnFaults({own}: JudgeInput): RuleDecision | null {
  if (own.stalled)
    return refusal(
      'hold',
      'stalled',
      'this daemon was blocked for a moment, ' +
        'so it can not tell yet whether other nodes have failed',
      'D21',
    );
  if (own.duplicateNode) {
    return refusal('refuse', 'duplicate-node', 'another machine uses the name of this node', 'D18');
  }
  return null;
}

/**
 * Permits the takeover if the peer shut down cleanly, or if an operator confirmed that it is dead.
 * Otherwise waits if the peer announced maintenance (rules D15, D23, D16).
 */
function judgeAnnouncements(peer: PeerEvidence): RuleDecision | null {
  // `left` means a clean shutdown, and `outdated` that the peer may have restarted unnoticed since.
  if (peer.left && peer.outdated !== true) {
    const detail = `${peer.node} stopped its services and shut down cleanly`;
    return take('P4', 'clean-leave', detail, 'D15');
  }
  // A confirmation counts once this node has listened long enough to notice a sign of life.
  if (peer.confirmedDead !== null && peer.outdated !== true) {
    const {by} = peer.confirmedDead;
    const detail =
      by === byAddition
        ? `${peer.node} has not joined yet`
        : `${by} confirmed that ${peer.node} is dead`;
    return waitForDeadTime(peer) ?? take('P4', 'operator-confirmed-dead', detail, 'D23');
  }
  // `keepingMs` is the time that remains of the announced maintenance.
  if (peer.keepingMs !== null && peer.keepingMs > 0) {
    const detail = `${peer.node} announced maintenance and left its services running`;
    return {...refusal('wait', 'peer-maintenance', detail, 'D16'), waitMs: peer.keepingMs};
  }
  return null;
}

/** Refuses a takeover from a frozen node, whatever automatic proof exists (rule D26). */
function judgeFreeze({node, frozen}: PeerEvidence): RuleDecision | null {
  if (frozen !== true) return null;
  const detail =
    `the service may still run on ${node}, which is frozen. ` +
    `If ${node} is off, type: ha confirm-dead ${node} --i-have-checked`;
  return refusal('refuse', 'peer-node-frozen', detail, 'D26');
}

/**
 * Adds to a refusal that the peer's clean shutdown, fencing or confirmation did not count, because
 * the peer may have been started again since (rule D24).
 */
function explainPossibleRestart({node, outdated}: PeerEvidence, part: RuleDecision): RuleDecision {
  if (outdated !== true || part.decision !== 'refuse') return part;
  const detail =
    `${part.detail}; ${node} was off, but may have been started again since. If it is still off, ` +
    `type: ha confirm-dead ${node} --i-have-checked`;
  return {...part, detail, clauses: [...part.clauses, 'D24']};
}

/**
 * Waits until the peer has been unreachable on every link and disk for its dead time. Refuses the
 * takeover while heartbeats with a wrong signature arrive, because they may come from the live peer
 * (rules D1, D2).
 */
function judgeDeadTime(peer: PeerEvidence): RuleDecision | null {
  // A fence device has reported the power as off since the last heartbeat, so no wait is needed.
  if (peer.wentOff === true) return null;
  const auth = peer.links.find((link) => link.authFailing);
  // A peer that fencing has verified to be off cannot be the sender of such heartbeats, so they do
  // not block the takeover in that case.
  if (auth !== undefined && peer.fence !== 'confirmed') {
    const detail =
      `heartbeats of ${peer.node} on ${auth.medium} can not be verified; compare secret.key ` +
      'and the version of ha on both nodes';
    return refusal('refuse', 'auth-failing', detail, 'D1');
  }
  return waitForDeadTime(peer);
}

/** Returns a decision to wait if the dead time of any link or disk has not passed, or else null. */
function waitForDeadTime(peer: PeerEvidence): RuleDecision | null {
  const waitMs = Math.max(
    0,
    ...peer.links.map(remainingLinkDeadMs),
    ...peer.disks.map(remainingDiskDeadMs),
  );
  if (waitMs === 0) return null;
  const detail =
    `${peer.node} is silent, ` +
    'but the dead time has not passed yet on at least one link or disk';
  return {...refusal('wait', 'peer-silent-briefly', detail, 'D2'), waitMs};
}

/**
 * Looks for proof that the peer has stopped, once it is unreachable on all links and disks (rules
 * D3-D12).
 */
function judgeProof(question: JudgeInput): RuleDecision {
  const {peer} = question;
  if (peer.fence === 'confirmed' && peer.outdated !== true) {
    return requireEnoughProof(
      question,
      take('P4', 'fenced', `${peer.node} is off according to its fence device`, 'D10'),
    );
  }
  // This node computes from its own configuration how long the peer needs to stop its services. A
  // peer with a different configuration might need longer, so no waiting time is safe.
  if (question.own.configSkew) {
    const detail =
      `${peer.node} had a different configuration when it was last heard, so this node can not ` +
      `tell how long ${peer.node} needs to stop its services. If ${peer.node} is off, ` +
      `type: ha confirm-dead ${peer.node} --i-have-checked`;
    return refusal('refuse', 'config-skew', detail, 'D18');
  }
  if (question.own.quorum === false) {
    const detail = 'too few nodes answer, so this node may be in the minority of a split network';
    return refusal('refuse', 'no-quorum', detail, 'D22');
  }
  // A peer that announced maintenance keeps its services running after its lease expires, so its
  // lease proves nothing. `judgeAnnouncements` has already handled a maintenance that is still in
  // progress. So any maintenance that is seen here has run past its announced end.
  const lease =
    peer.keepingMs === null
      ? rejectUnenforcedLease(peer, judgeLeases(peer))
      : refuseOverdueMaintenance(peer);
  // An expired lease that is proof enough makes fencing unnecessary. Otherwise fence the peer if
  // possible, and failing that, decide on the weaker evidence.
  if (lease?.decision === 'take' && isProofEnough(question, lease))
    return requireEnoughProof(question, lease);
  return (
    judgeFence(question, lease) ??
    explainFenceFailure(question, judgeWithoutFencing(question, lease))
  );
}

/**
 * Rejects an expired lease as proof if the peer does not enforce it, because the peer is frozen or
 * its guard process cannot stop the service (rule D25). In the second case a reset by the peer's
 * watchdog (P3) still counts. Otherwise returns `lease` unchanged.
 */
function rejectUnenforcedLease(
  {node, unguarded}: PeerEvidence,
  lease: RuleDecision | null,
): RuleDecision | null {
  if (unguarded === undefined || lease?.decision !== 'take') return lease;
  // A frozen node keeps feeding its watchdog without a lease, so not even P3 counts for it.
  if (lease.proof !== 'P2' && unguarded !== 'frozen') return lease;
  const why = unguarded === 'frozen' ? 'was frozen' : 'has said that its guard can not end it';
  const detail =
    `the service may still run on ${node}: its lease has expired, but ${node} ${why}. ` +
    `If ${node} is off, type: ha confirm-dead ${node} --i-have-checked`;
  const part = refusal('refuse', 'lease-unguarded', detail, 'D25');
  return lease.waitMs === undefined ? part : {...part, decision: 'wait', waitMs: lease.waitMs};
}

/** Returns true if the proof is at least as strong as the service's class requires. */
function isProofEnough({serviceClass}: JudgeInput, {proof}: RuleDecision): boolean {
  return proofRank(proof ?? 'P0') >= proofRank(proofNeeded[serviceClass]);
}

/**
 * Decides the takeover if the peer is not going to be fenced. The best remaining proof is that the
 * peer's lease has expired. Without that, there is only the weak proof that this node's own network
 * works, which suggests that the fault is at the peer.
 */
function judgeWithoutFencing(question: JudgeInput, lease: RuleDecision | null): RuleDecision {
  const {own} = question;
  if (lease !== null && proofRank(lease.proof ?? 'P0') >= proofRank('P2')) {
    return requireEnoughProof(question, lease);
  }
  // If all links of this node are down, missing heartbeats prove nothing, so the takeover is
  // normally refused. But the cause may be that the peer has died, because direct cables then lose
  // carrier. So wait instead of refusing if the service needs an expired lease as proof and the
  // peer's lease has not expired yet. A lease can prove the stop without any link.
  const leased = proofRank(proofNeeded[question.serviceClass]) >= proofRank('P2');
  if (own.isolated && !(leased && lease?.decision === 'wait')) {
    const detail =
      'all heartbeat links of this node are down, so silence from other nodes proves nothing';
    return refusal('refuse', 'isolated', detail, 'D3');
  }
  const weak = weakProof(question);
  const need = proofNeeded[question.serviceClass];
  if (proofRank(need) <= proofRank(weak.proof ?? 'P0')) return requireEnoughProof(question, weak);
  return lease ?? requireEnoughProof(question, weak);
}

/**
 * Refuses to take over from a peer that announced maintenance and has not come back in time. Its
 * services may still run.
 */
function refuseOverdueMaintenance(peer: PeerEvidence): RuleDecision {
  const detail =
    `${peer.node} announced maintenance, left its services running and did not come back; ` +
    `if it is off, type: ha confirm-dead ${peer.node} --i-have-checked`;
  return refusal('refuse', 'peer-maintenance', detail, 'D16');
}

/**
 * Lets a decision to take over stand only if its proof is strong enough for the service's class,
 * and if automatic takeovers are enabled. Other decisions are returned unchanged.
 */
function requireEnoughProof(question: JudgeInput, part: RuleDecision): RuleDecision {
  const need = proofNeeded[question.serviceClass];
  const proof = part.proof ?? 'P0';
  if (part.decision !== 'take') return part;
  if (proofRank(proof) < proofRank(need)) {
    const detail =
      `${question.peer.node} is silent, but class ${question.serviceClass} needs proof that ` +
      `${proofMeanings[need]}. All that is known: ${part.detail}`;
    const reason = weakProofReason(question, proof);
    return {
      ...part,
      // The proof is too weak for this service. If `waitMs` is set, the proof will get stronger
      // after that time, because the peer's watchdog will have fired. In that case the decision is
      // to wait. Otherwise it is to refuse.
      decision: part.waitMs === undefined ? 'refuse' : 'wait',
      reason,
      detail,
      clauses: [...new Set([...part.clauses, 'D4'])],
    };
  }
  if (question.takeover === 'manual') {
    const detail = `${part.detail}; cluster.conf has takeover = manual, so an operator must decide`;
    return {...part, decision: 'hold', reason: 'manual-takeover', detail};
  }
  return part;
}

/** Returns the reason code for a proof that is too weak. */
function weakProofReason({serviceClass, own}: JudgeInput, proof: ProofClass): ReasonCode {
  if (proofRank(proof) >= proofRank('P2')) return 'proof-too-weak';
  if (serviceClass === 'address' && own.pingReachable === false) return 'ping-unanswered';
  return 'peer-not-proven-dead';
}

/**
 * Returns the proof level when nothing is known about the peer except that it is unreachable. The
 * level is P1 if this node's own network works: a link has carrier, and any configured ping targets
 * answer. Otherwise it is P0, the lowest level.
 */
function weakProof({peer, own}: JudgeInput): RuleDecision {
  if (own.carrier && own.pingReachable !== false) {
    const detail =
      own.pingReachable === true ? 'our ping targets answer' : 'our links have carrier';
    return take('P1', 'outside-sees-us', `${peer.node} is silent and ${detail}`, 'D4');
  }
  const unseen = own.carrier ? ', and our ping targets do not answer' : '';
  return take('P0', 'silence-accepted', `${peer.node} is silent${unseen}`, 'D4');
}

/** Returns how many ms remain until the link's dead time has passed. */
function remainingLinkDeadMs(link: LinkEvidence): number {
  return Math.max(0, link.deadMs - Math.min(link.ageMs ?? Infinity, link.watchedMs));
}

/** Summarizes what each link, each disk and the witness shows, for the journal and the status. */
function summarizeEvidence(peer: PeerEvidence): Evidence[] {
  const isRecent = (ageMs: number | null, deadMs: number): boolean =>
    peer.wentOff !== true && ageMs !== null && ageMs < deadMs;
  const links = peer.links.map((link) => ({
    medium: link.medium,
    says:
      link.localFault ??
      (isRecent(link.ageMs, link.deadMs) ? (link.proven ? 'alive' : 'one-way') : 'silent'),
    ageMs: link.ageMs,
  }));
  const disks = peer.disks.map((disk) => ({
    medium: disk.medium,
    says: peer.wentOff !== true && hasChanged(disk) ? 'alive' : 'unchanged',
    ageMs: disk.changeAgeMs,
  }));
  const {arbiter} = peer;
  if (arbiter === null) return [...links, ...disks];
  const says = arbiter.markedMs === null ? (arbiter.present ? 'alive' : 'no lease') : 'marked out';
  const third = {medium: arbiter.medium, says: arbiter.fault ?? says, ageMs: arbiter.markedMs};
  return [...links, ...disks, third];
}

/**
 * Returns the decision to fence the peer (rule D10), or null. A node with faults of its own never
 * fences, because it may be the one that is cut off. Despite its name, `disk` is the combined
 * decision from the leases on the disks, the witness and the quorum.
 */
function judgeFence(question: JudgeInput, disk: RuleDecision | null): RuleDecision | null {
  const {peer} = question;
  const rest = disk?.decision === 'wait' && disk.waitMs !== undefined ? {waitMs: disk.waitMs} : {};
  const base = {decision: 'fence', reason: 'fencing', clauses: ['D10'], ...rest} as const;
  // If the peer is already being fenced, perhaps on an operator's command, this node waits for the
  // result.
  if (peer.fence === 'pending') return {...base, detail: `${peer.node} is being fenced`};
  if (!isToBeFenced(question) || mayBeCutOff(question, disk)) return null;
  return {...base, detail: `${peer.node} is silent and will be fenced`};
}

/** Returns true if the service needs a strong proof, and the peer may be fenced automatically. */
function isToBeFenced({peer, serviceClass, takeover}: JudgeInput): boolean {
  if (peer.fence !== 'none' || !peer.heardThisLife || takeover === 'manual') return false;
  // A peer that announced maintenance is not fenced, and neither is one that holds its lease on the
  // witness, because it may be alive.
  if (peer.keepingMs !== null || peer.arbiter?.present === true) return false;
  return proofRank(proofNeeded[serviceClass]) >= proofRank('P2');
}

/** Returns true if this node, rather than the peer, may be the one that has lost contact. */
function mayBeCutOff({own}: JudgeInput, disk: RuleDecision | null): boolean {
  return own.isolated || own.pingReachable === false || lacksMedium(disk);
}

/**
 * Returns true if the decision from all leases says that this node cannot use its shared disks or
 * the witness.
 */
export function lacksMedium(lease: RuleDecision | null): boolean {
  return lease?.reason === 'disk-unreadable' || lease?.reason === 'arbiter-unreachable';
}

/**
 * Extends the message of a refused takeover with the reason why fencing did not help: either
 * fencing failed, or it is paused because the peer was fenced recently.
 */
function explainFenceFailure(question: JudgeInput, part: RuleDecision): RuleDecision {
  const {peer, own} = question;
  const {fence, node} = peer;
  const needsExplanation = fence === 'failed' || fence === 'damped';
  if (!needsExplanation || own.isolated || part.decision !== 'refuse') return part;
  const clauses = [...part.clauses, 'D10'];
  if (fence === 'damped') {
    // Automatic fencing is paused because the peer was fenced recently. Mention the pause only if
    // this node would otherwise fence the peer. In any other case, the message could lead the
    // operator to fence the peer by hand when that is not safe. To find out, ask `judgeFence` as if
    // there were no pause.
    if (judgeFence({...question, peer: {...peer, fence: 'none'}}, part) === null) return part;
    const pause = 'will not be fenced again automatically for a while';
    const text = `${node} was fenced recently, and ${pause}`;
    return {...part, reason: 'fenced-recently', detail: `${text}; ${part.detail}`, clauses};
  }
  const detail = `${node} is silent and could not be fenced; ${part.detail}`;
  return {...part, reason: 'fence-failed', detail, clauses};
}
