/**
 * Compares the proof that an unreachable peer has stopped with the proof that a service needs
 * (rules D3 and D4 of docs/reference/rules.md). The service's *class* is the setting that says how
 * much harm a split brain would do, and so which proof it needs.
 *
 * The levels of proof are:
 * - P0: the peer is unreachable (enough for class `none`).
 * - P1: in addition, this node's own network works (class `address`).
 * - P2: the peer's lease has expired (class `exclusive`).
 * - P3: in addition, the peer's watchdog has had time to reset it (class `data`).
 * - P4: the peer is powered off, or has shut down cleanly.
 *
 * For example, node1's lease has expired, which is P2. For a service of class `exclusive`, node2's
 * decision `take` stands. For class `data` it becomes `wait` if node1's watchdog is still to fire,
 * and `refuse` if node1 has none. `clauses` lists the rules that led to a decision.
 */

import type {ReasonCode} from '../base/common/reasons.ts';
import {proofNeeded, proofRank, refusal, take, type RuleDecision} from './types.ts';
import type {JudgeInput, ProofClass} from './types.ts';

/** Returns true if the proof is at least as strong as the service's class requires. */
export function isProofEnough({serviceClass}: JudgeInput, {proof}: RuleDecision): boolean {
  return proofRank(proof ?? 'P0') >= proofRank(proofNeeded[serviceClass]);
}

/**
 * Decides the takeover if the peer is not going to be fenced. The best remaining proof is that the
 * peer's lease has expired. Without that, there is only the weak proof that this node's own network
 * works, which suggests that the fault is at the peer. `lease` is the decision that follows from
 * the peer's leases alone, if there is one.
 */
export function judgeWithoutFencing(
  question: JudgeInput,
  lease: RuleDecision | null,
): RuleDecision {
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
      "this node's own heartbeat links are all down, so it cannot tell whether the other nodes " +
      'have failed';
    return refusal('refuse', 'isolated', detail, 'D3');
  }
  const weak = weakProof(question);
  const need = proofNeeded[question.serviceClass];
  if (proofRank(need) <= proofRank(weak.proof ?? 'P0')) return requireEnoughProof(question, weak);
  return lease ?? requireEnoughProof(question, weak);
}

/**
 * Lets a decision to take over stand only if its proof is strong enough for the service's class,
 * and if automatic takeovers are enabled. Other decisions are returned unchanged.
 */
export function requireEnoughProof(question: JudgeInput, part: RuleDecision): RuleDecision {
  const need = proofNeeded[question.serviceClass];
  const proof = part.proof ?? 'P0';
  if (part.decision !== 'take') return part;
  if (proofRank(proof) < proofRank(need)) {
    const detail = weakProofText(question, part);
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
    const detail =
      `cluster.conf has takeover = manual, so an operator must decide. A takeover ` +
      `would be allowed, because ${part.detail}`;
    return {...part, decision: 'hold', reason: 'manual-takeover', detail};
  }
  return part;
}

/** Says which proof is missing, and what is known instead. */
function weakProofText({peer: {node}, serviceClass, own}: JudgeInput, part: RuleDecision): string {
  const service = `a service of class ${serviceClass}`;
  if (proofRank(part.proof ?? 'P0') >= proofRank('P2')) {
    const more =
      part.waitMs === undefined
        ? 'also requires fencing or a watchdog reset'
        : `must also wait until ${node}'s watchdog has reset it`;
    return (
      `${node} has not been confirmed powered off. Its lease has expired, but ${service} ` + more
    );
  }
  if (serviceClass === 'address') {
    const fault = own.carrier ? 'ping targets do not answer' : 'links have no carrier';
    return `this node's ${fault}, so it may be the one that is cut off, rather than ${node}`;
  }
  return (
    `${node} has not been confirmed powered off. Missing heartbeats are not enough for ` +
    `${service}, because a network fault looks the same`
  );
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
      own.pingReachable === true
        ? "this node's ping targets answer"
        : "this node's links have carrier";
    return take('P1', 'outside-sees-us', `${peer.node} is unreachable, and ${detail}`, 'D4');
  }
  const unseen = own.carrier ? ", and this node's ping targets do not answer" : '';
  return take('P0', 'silence-accepted', `${peer.node} is unreachable${unseen}`, 'D4');
}
