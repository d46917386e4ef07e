/**
 * Decides whether to fence the peer (rule D10 in docs/safety.md). The peer is fenced only if there
 * is no other sufficient proof that it has stopped. A node with faults of its own never fences,
 * because it may be the one that is cut off.
 */

import type {Part} from './part.ts';
import {proofNeeded, proofRank} from './types.ts';
import type {JudgeQuestion} from './types.ts';

/**
 * Returns the decision to fence the peer. Returns null if the peer should not be fenced, and the
 * caller then decides from the other evidence. The parameter `disk` covers more than the disk: it
 * is the combined decision from the disk lease, the arbiter and the node majority.
 */
export function judgeFence(question: JudgeQuestion, disk: Part | null): Part | null {
  const {peer, own, serviceClass, takeover} = question;
  const rest = disk?.decision === 'wait' && disk.waitMs !== undefined ? {waitMs: disk.waitMs} : {};
  const base = {decision: 'fence', reason: 'fencing', clauses: ['D10'], ...rest} as const;
  // The peer is already being fenced, perhaps by order of an operator. So this node waits for the
  // result.
  if (peer.fence === 'pending') return {...base, detail: `${peer.node} is being fenced`};
  if (peer.fence !== 'none' || !peer.heardThisLife || takeover === 'manual') return null;
  if (proofRank(proofNeeded[serviceClass]) < proofRank('P2')) return null;
  const isCut = own.isolated || own.pingReachable === false;
  if (peer.keepingMs !== null || isCut || disk?.reason === 'disk-unreadable') return null;
  // A peer that renews its lease in the arbiter is alive, so it is not fenced. A node that cannot
  // reach the arbiter may be cut off itself, so it must not fence others.
  if (peer.arbiter?.present === true || disk?.reason === 'arbiter-unreachable') return null;
  return {...base, detail: `${peer.node} is silent and will be fenced`};
}

/**
 * Extends the message of a refused takeover with the reason why fencing did not help: either
 * fencing failed, or it is paused because the peer was fenced recently.
 */
export function sayFenceFailed(question: JudgeQuestion, part: Part): Part {
  const {peer, own} = question;
  const {fence, node} = peer;
  const isTold = fence === 'failed' || fence === 'damped';
  if (!isTold || own.isolated || part.decision !== 'refuse') return part;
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
