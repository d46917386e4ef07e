/**
 * Decides whether this node should fence an unreachable peer, when no other proof suffices for a
 * takeover (rule D10 of docs/reference/rules.md).
 *
 * The peer is fenced if all of these hold:
 * 1. The peer can be fenced now. `peer.fence` is then `none`, rather than, for example, `failed` or
 *    `damped` (fenced too recently).
 * 2. It has answered a heartbeat of this daemon (`heardThisLife`), and takeovers are automatic.
 * 3. The peer has not announced maintenance (`keepingMs`).
 * 4. The service may be taken over only with proof that the peer has stopped it, that is, at least
 *    an expired lease (proof level P2). That is so for the service classes `exclusive` and `data`.
 * 5. Nothing suggests that this node is the one that is cut off.
 *
 * For example, node1 and node2 lose contact, and node1 also cannot read the heartbeat disk. Only
 * node2 meets the last condition, so the two nodes do not fence each other.
 */

import {proofNeeded, proofRank, type RuleDecision} from './types.ts';
import type {JudgeInput} from './types.ts';

/**
 * Returns the decision to fence the peer (rule D10), or null. A node with faults of its own never
 * fences, because it may be the one that is cut off. `lease` is the combined decision from the
 * peer's leases on the disks, the witness and the quorum.
 */
export function judgeFence(question: JudgeInput, lease: RuleDecision | null): RuleDecision | null {
  const {peer} = question;
  // Keep the time at which the decision from the leases may change, so that it is made again then.
  const rest =
    lease?.decision === 'wait' && lease.waitMs !== undefined ? {waitMs: lease.waitMs} : {};
  const base = {decision: 'fence', reason: 'fencing', clauses: ['D10'], ...rest} as const;
  // If the peer is already being fenced, perhaps on an operator's command, this node waits for the
  // result.
  if (peer.fence === 'pending') return {...base, detail: `${peer.node} is being fenced`};
  if (!isToBeFenced(question) || mayBeCutOff(question, lease)) return null;
  return {...base, detail: `${peer.node} is unreachable and will be fenced`};
}

/** Returns true if the service needs a strong proof, and the peer may be fenced automatically. */
function isToBeFenced({peer, serviceClass, takeover}: JudgeInput): boolean {
  if (peer.fence !== 'none' || !peer.heardThisLife || takeover === 'manual') return false;
  // A peer that announced maintenance is not fenced.
  if (peer.keepingMs !== null) return false;
  return proofRank(proofNeeded[serviceClass]) >= proofRank('P2');
}

/** Returns true if this node, rather than the peer, may be the one that has lost contact. */
function mayBeCutOff({own}: JudgeInput, lease: RuleDecision | null): boolean {
  return own.isolated || own.pingReachable === false || lacksStore(lease);
}

/**
 * Returns true if the decision from all leases says that this node cannot use its shared disks or
 * the witness.
 */
export function lacksStore(lease: RuleDecision | null): boolean {
  return lease?.reason === 'disk-unreadable' || lease?.reason === 'arbiter-unreachable';
}

/**
 * Extends the message of a refused takeover with the reason why fencing did not help: either
 * fencing failed, or it is paused because the peer was fenced recently.
 */
export function explainFenceFailure(question: JudgeInput, part: RuleDecision): RuleDecision {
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
    return {...part, reason: 'fenced-recently', detail: `${text}. ${part.detail}`, clauses};
  }
  const detail = `${node} could not be fenced, and ${part.detail}`;
  return {...part, reason: 'fence-failed', detail, clauses};
}
