/**
 * Decides whether the arbiter (etcd) proves that the peer has stopped its services. A missing lease
 * is not enough: the peer might never have used the arbiter, or could get a new lease at any
 * moment. So this node first writes a takeover mark into etcd. The mark denies the peer a new lease
 * until the peer has stopped its services. The write succeeds only if the peer has used the arbiter
 * before and has no lease now. An unreachable arbiter proves nothing.
 */

import {formatAge} from '../base/common/duration.ts';
import type {Part} from './part.ts';
import {restOfPromise} from './promise-rest.ts';
import type {PeerEvidence} from './types.ts';

/**
 * Decides from the arbiter's entries whether to take over, wait or refuse. Returns null if no
 * arbiter is configured.
 */
export function judgeArbiter(peer: PeerEvidence): Part | null {
  const {arbiter} = peer;
  if (arbiter === null) return null;
  const {medium, fault, member} = arbiter;
  if (fault !== null) {
    const detail = `${medium} proves nothing about ${peer.node}: ${fault}`;
    return {decision: 'refuse', reason: 'arbiter-unreachable', detail, clauses: ['D13']};
  }
  if (member === null) {
    const detail = `${peer.node} never had a lease in ${medium}, so a missing lease proves nothing`;
    return {decision: 'refuse', reason: 'arbiter-no-member', detail, clauses: ['D14']};
  }
  if (member.keeping) {
    const detail = `${peer.node} has recorded in ${medium} that it left its services running`;
    return {decision: 'refuse', reason: 'peer-maintenance', detail, clauses: ['D16']};
  }
  const wait = {decision: 'wait', reason: 'arbiter-wait', clauses: ['D12']} as const;
  const restMs = restOfPromise(peer, arbiter.stopMs);
  if (restMs > 0) {
    const rest = formatAge(restMs);
    const detail = `${peer.node} might need another ${rest} to stop its services`;
    return {...wait, detail, waitMs: restMs};
  }
  if (arbiter.markedMs === null) {
    const detail = arbiter.present
      ? `${peer.node} holds its lease in ${medium}`
      : `the lease of ${peer.node} in ${medium} has ended, ` +
        `but this node has not yet marked ${peer.node} as dead in ${medium}`;
    return {...wait, detail};
  }
  const waitMs = (member.extraMs ?? 0) - arbiter.markedMs;
  if (waitMs <= 0) return attested(peer, arbiter.markedMs);
  const lease = `the long lease of the last node ${peer.node} in ${medium}`;
  return {...wait, detail: `${lease} may still be valid for ${formatAge(waitMs)}`, waitMs};
}

/**
 * Permits the takeover after this node has written its takeover mark in etcd. `markedMs` is the age
 * of the mark. etcd accepts the mark only after the peer's lease has expired, so the peer must have
 * stopped its services (proof P2). If the peer has a watchdog, the proof rises to P3 after
 * `resetMs`: by then, a peer that failed to stop has been reset.
 */
function attested(peer: PeerEvidence, markedMs: number): Part {
  const {medium, resetMs, member} = peer.arbiter!;
  const ago = formatAge(markedMs);
  const noted = `this node marked ${peer.node} as dead in the arbiter ${ago} ago`;
  const detail = `the lease of ${peer.node} in ${medium} has ended; ${noted}`;
  const take = {decision: 'take', reason: 'arbiter-granted', detail} as const;
  if (resetMs === 0) return {...take, proof: 'P2', clauses: ['D12', 'D7']};
  // The peer's watchdog may not have fired yet. A service that needs proof of a reset (P3) must
  // wait for the rest of `resetMs`.
  const waitMs = (member?.extraMs ?? 0) + resetMs - markedMs;
  if (waitMs > 0) return {...take, proof: 'P2', clauses: ['D12', 'D7'], waitMs};
  return {...take, proof: 'P3', clauses: ['D12', 'D6']};
}

/**
 * Combines the decisions from the disk lease, the arbiter and the node majority into one. The most
 * cautious one wins: a refusal comes first, then a wait. If all permit the takeover, the weakest of
 * their proofs is used.
 */
export function judgeLeases(parts: readonly (Part | null)[]): Part | null {
  const leases = parts.filter((part) => part !== null);
  const refused = leases.find((part) => part.decision === 'refuse');
  if (refused !== undefined) return refused;
  const waits = leases.filter((part) => part.decision === 'wait');
  const longest = waits.find((part) => part.waitMs === undefined) ?? waits[0];
  if (longest !== undefined) {
    const waitMs = Math.max(0, ...waits.map((part) => part.waitMs ?? 0));
    return longest.waitMs === undefined ? longest : {...longest, waitMs};
  }
  const [first, ...others] = leases;
  if (first === undefined) return null;
  return others.reduce((weaker, part): Part => {
    const isWeaker = (part.proof ?? 'P0') < (weaker.proof ?? 'P0');
    const base = isWeaker ? part : weaker;
    const clauses = [...new Set([...weaker.clauses, ...part.clauses])];
    return {...base, detail: `${weaker.detail}; ${part.detail}`, clauses};
  }, first);
}
