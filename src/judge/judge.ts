/**
 * Decides whether this node may assume that a peer has stopped its services. This is a pure
 * function of the evidence, and implements rules D1-D27 of docs/reference/rules.md. It asks these
 * questions in turn, and the first one that applies decides:
 * 1. Does this node have a fault itself?
 * 2. Does the peer show a sign of life? A sign vetoes every proof that is not newer than it.
 * 3. Did the peer shut down or announce maintenance, or did an operator confirm that it is dead?
 * 4. Has the dead time (the heartbeat timeout) not passed yet?
 * 5. Has an operator frozen the peer, which turns off automatic actions?
 * 6. Is there enough proof that the peer has stopped? If not, should it be fenced?
 *
 * Proofs have five levels, and the class of a service determines which level it needs:
 * - P0: the peer is unreachable (enough for class `none`).
 * - P1: in addition, this node's own network works (class `address`).
 * - P2: the peer's lease has expired, so it has suspended or stopped its services (class
 *   `exclusive`).
 * - P3: in addition, the peer's watchdog has had time to reset it (class `data`).
 * - P4: the peer is powered off, or has shut down cleanly.
 *
 * For example, node1 loses power while it runs a service of class `exclusive`, in a cluster with a
 * heartbeat disk and no fencing. On node2 the decision is `wait` during the dead time (question 4)
 * and while node1's lease lasts (question 6), and then `take` with the proof P2.
 *
 * Each `judge…` function returns a decision with its reason, or null if the next question must be
 * asked. Only the decision `take` permits the takeover.
 */

import {byAddition} from '../base/common/proof.ts';
import {refusal, take, type RuleDecision} from './types.ts';
import type {JudgeInput, LinkEvidence, PeerEvidence, Verdict} from './types.ts';
import {remainingDiskDeadMs, signOfLife} from './signs-of-life.ts';
import {judgeLeases} from './leases.ts';
import {isProofEnough, judgeWithoutFencing, requireEnoughProof} from './enough-proof.ts';
import {summarizeEvidence} from './evidence-summary.ts';
import {judgeFence, explainFenceFailure} from './when-to-fence.ts';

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
  return build(askInTurn(question));
}

function askInTurn(question: JudgeInput): RuleDecision {
  return (
    judgeOwnFaults(question) ??
    signOfLife(question.peer) ??
    judgeAnnouncements(question.peer) ??
    judgeDeadTime(question.peer) ??
    judgeFreeze(question.peer) ??
    explainPossibleRestart(question.peer, judgeProof(question))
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
        'so it cannot tell yet whether other nodes have failed',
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
    // A node that was just added to the cluster is confirmed as off automatically (`byAddition`).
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
    `If ${node} is powered off, run: ha confirm-dead ${node} --i-have-checked`;
  return refusal('refuse', 'peer-node-frozen', detail, 'D26');
}

/**
 * Adds to a refusal that the peer's clean shutdown, fencing or confirmation did not count, because
 * the peer may have been started again since (rule D24).
 */
function explainPossibleRestart({node, outdated}: PeerEvidence, part: RuleDecision): RuleDecision {
  if (outdated !== true || part.decision !== 'refuse') return part;
  const detail =
    `${part.detail}. ${node} was powered off, but may have been started again since. If it is ` +
    `still off, ` +
    `run: ha confirm-dead ${node} --i-have-checked`;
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
      `${peer.node} may be alive. Its heartbeats arrive on ${auth.medium}, but cannot be ` +
      `verified. Compare secret.key ` +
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
    `${peer.node} is missing heartbeats, but their timeout has not expired yet on ` +
    `every link and disk`;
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
      take('P4', 'fenced', `${peer.node} is powered off, according to its fence device`, 'D10'),
    );
  }
  // This node computes from its own configuration how long the peer needs to stop its services. A
  // peer with a different configuration might need longer, so no waiting time is safe.
  if (question.own.configSkew) {
    const detail =
      `${peer.node} had a different configuration when it was last reachable, so this node ` +
      `cannot ` +
      `tell how long ${peer.node} needs to stop its services. If ${peer.node} is powered off, ` +
      `run: ha confirm-dead ${peer.node} --i-have-checked`;
    return refusal('refuse', 'config-skew', detail, 'D18');
  }
  if (question.own.quorum === false) {
    const detail =
      'this node has no quorum, so it may be on the minority side of a network partition';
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
  const why =
    unguarded === 'frozen' ? 'was frozen' : 'reported that its guard cannot stop the service';
  const detail =
    `the service may still run on ${node}. Its lease has expired, but ${node} ${why}. ` +
    `If ${node} is powered off, run: ha confirm-dead ${node} --i-have-checked`;
  const part = refusal('refuse', 'lease-unguarded', detail, 'D25');
  return lease.waitMs === undefined ? part : {...part, decision: 'wait', waitMs: lease.waitMs};
}

/**
 * Refuses to take over from a peer that announced maintenance and has not come back in time. Its
 * services may still run.
 */
function refuseOverdueMaintenance(peer: PeerEvidence): RuleDecision {
  const detail =
    `${peer.node} announced maintenance, left its services running and did not come back. ` +
    `If it is powered off, run: ha confirm-dead ${peer.node} --i-have-checked`;
  return refusal('refuse', 'peer-maintenance', detail, 'D16');
}

/** Returns how many ms remain until the link's dead time has passed. */
function remainingLinkDeadMs(link: LinkEvidence): number {
  return Math.max(0, link.deadMs - Math.min(link.ageMs ?? Infinity, link.watchedMs));
}
