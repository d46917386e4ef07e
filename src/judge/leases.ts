/**
 * Decides whether an unreachable peer must have stopped its services, because its leases have
 * expired. All times are measured with this node's clock. A source that this node cannot use itself
 * proves nothing. A lease can come from three sources:
 * - Shared disk: a node that is cut off may run services only while it can write heartbeats to its
 *   own area of the disk, its slot. So a slot that stays unchanged for long enough is a proof.
 * - Witness (an etcd server): a missing lease is not enough, because the peer could get a new one
 *   at any moment. So this node first writes a takeover claim, which denies the peer a new lease
 *   until it has stopped its services. The write succeeds only if the peer has used the witness
 *   before and has no lease now.
 * - Quorum: a node may run services only while a majority acknowledges its heartbeats. So it is a
 *   proof if a majority, including this node, has received no heartbeat from the peer for long
 *   enough.
 *
 * A lease has one of three lengths:
 * - The *long lease* is the ordinary one, with the configured duration.
 * - With `lease = short`, a healthy node has the *short lease*, which ends within the dead time
 *   (the heartbeat timeout), and requests the long lease only when it is in trouble. After the dead
 *   time, it is then enough to know that the peer has made no such request.
 * - A node takes an *extended lease*, which is longer than the configured one, when all other nodes
 *   have shut down.
 *
 * An expired lease is a proof of level P2, which means that the peer must have stopped its
 * services. It becomes P3 once the peer's watchdog must have reset the peer. The `clauses` of a
 * decision, such as D5, are the rules in docs/reference/rules.md that it applies.
 */

import {formatAge} from '../base/common/duration.ts';
import {isMajority} from '../lease/majority.ts';
import type {DiskEvidence, RuleDecision, PeerEvidence} from './types.ts';

/**
 * Combines the decisions from the disk lease, the witness and the quorum into one. The most
 * cautious one wins: a refusal comes first, then a wait. If all permit the takeover, the weakest of
 * their proofs is used. Returns null if no lease is configured.
 */
export function judgeLeases(peer: PeerEvidence): RuleDecision | null {
  const parts = [judgeDisks(peer), judgeWitness(peer), judgeQuorum(peer)];
  const leases = parts.filter((part) => part !== null);
  const refused = leases.find((part) => part.decision === 'refuse');
  if (refused !== undefined) return refused;
  // A wait without a time ends only with an event, so it counts as the longest.
  const waits = leases.filter((part) => part.decision === 'wait');
  const longest = waits.find((part) => part.waitMs === undefined) ?? waits[0];
  if (longest !== undefined) {
    const waitMs = Math.max(0, ...waits.map((part) => part.waitMs ?? 0));
    return longest.waitMs === undefined ? longest : {...longest, waitMs};
  }
  const [first, ...others] = leases;
  if (first === undefined) return null;
  return others.reduce((weaker, part): RuleDecision => {
    const isWeaker = (part.proof ?? 'P0') < (weaker.proof ?? 'P0');
    const base = isWeaker ? part : weaker;
    const clauses = [...new Set([...weaker.clauses, ...part.clauses])];
    return {...base, detail: `${weaker.detail}; ${part.detail}`, clauses};
  }, first);
}

/**
 * Returns true if this node may fence the peer without the delay that keeps two nodes from powering
 * each other off. That is so if this node still has its own leases and has seen the peer lose its
 * leases, because only one of two nodes can reach that conclusion. The result does not prove that
 * the peer has stopped its services, which only `judgeLeases` decides.
 *
 * The peer has lost a disk if its short lease has ended, or if its slot has been unchanged both for
 * `leaseMs` and for the dead time of that disk. Where quorum acts as the lease, it decides alone: a
 * majority must have received no heartbeat from the peer for `deadMs`.
 */
export function mayFenceWithoutDelay(
  {disks, arbiter: witness, quorum, short}: PeerEvidence,
  {leaseMs, deadMs}: {readonly leaseMs: number; readonly deadMs: number},
): boolean {
  if (quorum !== null) return quorum.quietMs.filter((ms) => ms >= deadMs).length >= quorum.needed;
  const expired = disks.filter(
    (disk) =>
      isUsable(disk) &&
      (short?.onDisks === true || seenUnchangedMs(disk) >= Math.max(leaseMs, disk.deadMs)),
  );
  const hasLostDisks = disks.length === 0 || isMajority(expired.length, disks.length);
  // `markedMs` is the age of our takeover claim, which the witness accepts only if the lease is
  // gone.
  return hasLostDisks && (witness === null || witness.markedMs !== null);
}

/**
 * Decides from the peer's disk heartbeats whether to take over, wait or refuse. Returns null if no
 * heartbeat disk is configured.
 */
function judgeDisks(peer: PeerEvidence): RuleDecision | null {
  if (peer.disks.length === 0) return null;
  const usable = peer.disks.filter(isUsable);
  // A majority of the disks must be usable: two of three, both of two, or the only one.
  if (usable.length * 2 <= peer.disks.length) {
    const unusable = peer.disks.filter((disk) => !isUsable(disk));
    const faulty = peer.disks.find((disk) => disk.fault !== null);
    const why =
      faulty?.fault ??
      'this node cannot read the disk, cannot write to it, ' +
        `or has not yet seen a heartbeat from ${peer.node} on it`;
    const detail = `${peer.node}'s lease cannot be checked on ${names(unusable)} (${why})`;
    return {decision: 'refuse', reason: 'disk-unreadable', detail, clauses: ['D9']};
  }
  // `short.onDisks` is true if the peer's short lease has ended, and the disks show no request for
  // the long one.
  if (peer.short?.onDisks !== true) return judgeLongLease(peer, usable);
  const detail = `${shortEndedText(peer)}, and no extension was requested on ${names(usable)}`;
  return {decision: 'take', proof: 'P2', reason: 'disk-lease-expired', detail, clauses: ['D27']};
}

/** Returns the message that the peer's short lease has ended. */
function shortEndedText({node}: PeerEvidence): string {
  return `${node}'s lease has expired`;
}

/**
 * Decides about a long or extended lease on the disks. The takeover is permitted once each of the
 * peer's slots has been unchanged for the disk's *waiting time* (`disk.waitMs`). That time is
 * computed from the peer's lease and watchdog timeout, so that by its end the peer has stopped its
 * services or has been reset.
 */
function judgeLongLease(peer: PeerEvidence, usable: readonly DiskEvidence[]): RuleDecision {
  const waitMs = Math.max(
    ...usable.map((disk) => disk.waitMs - unchangedMs(disk)),
    ...usable.map((disk) => remainingRunTimeMs(peer, disk.stopMs)),
  );
  const isExtended = usable.some((disk) => disk.isLong);
  const lease = isExtended ? 'extended lease' : 'lease';
  const rest = `${peer.node}'s ${lease} on ${names(usable)} may still be valid`;
  const wait = {decision: 'wait', reason: 'disk-wait', clauses: ['D5']} as const;
  if (waitMs > 0) return {...wait, detail: `${rest} for ${formatAge(waitMs)}`, waitMs};
  if (usable.some((disk) => seenUnchangedMs(disk) < disk.waitMs)) {
    return {...wait, detail: `${rest}, so this node waits for its next read of the disk`};
  }
  // If the peer has announced a watchdog, the waiting time included its reset, which gives P3.
  const attested = usable.every((disk) => disk.watchdogMs > 0);
  return {
    decision: 'take',
    proof: attested ? 'P3' : 'P2',
    reason: 'disk-lease-expired',
    detail:
      `${peer.node}'s lease has expired (no disk heartbeat on ${names(usable)} for ` +
      `${formatAge(Math.min(...usable.map(seenUnchangedMs)))})`,
    clauses: [attested ? 'D6' : 'D7'],
  };
}

/**
 * True if this node has recently read and written the disk, and has seen a valid record of the peer
 * on it.
 */
function isUsable(disk: DiskEvidence): boolean {
  const readable = disk.readAgeMs !== null && disk.readAgeMs < disk.deadMs;
  const writable = disk.writeAgeMs !== null && disk.writeAgeMs < disk.deadMs;
  return readable && writable && disk.watchedMs > 0 && disk.fault === null;
}

/**
 * How long the peer's disk heartbeat had been unchanged at this node's last read. The time since
 * that read is not counted, because the peer may have written since.
 */
function seenUnchangedMs(disk: DiskEvidence): number {
  return unchangedMs(disk) - (disk.readAgeMs ?? Infinity);
}

/** Returns how long ago the slot last changed, limited to how long we have been reading it. */
function unchangedMs(disk: DiskEvidence): number {
  return Math.min(disk.changeAgeMs ?? Infinity, disk.watchedMs);
}

function names(disks: readonly DiskEvidence[]): string {
  return disks.map((disk) => disk.medium).join(', ');
}

/**
 * Decides from the entries on the witness whether to take over, wait or refuse. Returns null if no
 * witness is configured.
 */
function judgeWitness(peer: PeerEvidence): RuleDecision | null {
  const {arbiter: witness} = peer;
  if (witness === null) return null;
  const {fault, member} = witness;
  if (fault !== null) {
    const detail = `${peer.node}'s lease cannot be checked on the witness (${fault})`;
    return {decision: 'refuse', reason: 'arbiter-unreachable', detail, clauses: ['D13']};
  }
  if (member === null) {
    const detail =
      `${peer.node} never had a lease on the witness, so a missing lease does not ` +
      `show that it has stopped`;
    return {decision: 'refuse', reason: 'arbiter-no-member', detail, clauses: ['D14']};
  }
  if (member.keeping) {
    const detail = `${peer.node} has told the witness that it left its services running`;
    return {decision: 'refuse', reason: 'peer-maintenance', detail, clauses: ['D16']};
  }
  const wait = {decision: 'wait', reason: 'arbiter-wait', clauses: ['D12']} as const;
  // The takeover waits for three things in turn: the time that our last acknowledgement gave the
  // peer, our takeover claim (`markedMs`), and the rest of an extended lease (`extraMs`).
  const restMs = remainingRunTimeMs(peer, witness.stopMs);
  if (restMs > 0) {
    const rest = formatAge(restMs);
    const detail = `${peer.node} might need another ${rest} to stop its services`;
    return {...wait, detail, waitMs: restMs};
  }
  if (witness.markedMs === null) {
    const detail = witness.present
      ? `${peer.node} holds its lease on the witness`
      : `${peer.node}'s lease has expired, but the witness has not confirmed that yet`;
    return {...wait, detail};
  }
  const waitMs = (member.extraMs ?? 0) - witness.markedMs;
  if (waitMs <= 0) return judgeAfterClaim(peer, witness.markedMs);
  const lease = `${peer.node}'s extended lease on the witness`;
  return {...wait, detail: `${lease} may still be valid for ${formatAge(waitMs)}`, waitMs};
}

/**
 * Permits the takeover after this node has written its takeover claim to the witness. `markedMs` is
 * the age of the claim. etcd accepts the claim only after the peer's lease has ended, so the peer
 * must have stopped its services (proof P2). If the peer has a watchdog, the proof rises to P3
 * after `resetMs`, because by then a peer that failed to stop has been reset.
 */
function judgeAfterClaim(peer: PeerEvidence, markedMs: number): RuleDecision {
  const {resetMs, member} = peer.arbiter!;
  const ago = formatAge(markedMs);
  const detail = `${peer.node}'s lease has expired, as the witness confirmed ${ago} ago`;
  const take = {decision: 'take', reason: 'arbiter-granted', detail} as const;
  if (resetMs === 0) return {...take, proof: 'P2', clauses: ['D12', 'D7']};
  // The peer's watchdog may not have fired yet. A service that needs proof of a reset (P3) must
  // wait for the rest of `resetMs`.
  const waitMs = (member?.extraMs ?? 0) + resetMs - markedMs;
  if (waitMs > 0) return {...take, proof: 'P2', clauses: ['D12', 'D7'], waitMs};
  return {...take, proof: 'P3', clauses: ['D12', 'D6']};
}

/**
 * Permits the takeover if the peer must have lost quorum, and otherwise waits. Loss of quorum is a
 * proof only if it makes a node stop its services. So this returns null unless the option
 * `no_quorum` is `stop` or `self-fence`.
 */
function judgeQuorum(peer: PeerEvidence): RuleDecision | null {
  const {quorum} = peer;
  if (quorum === null) return null;
  const {needed, waitMs, stopMs, stepMs} = quorum;
  if (peer.short?.byMajority === true) {
    const unasked = `${needed} nodes have received no request to extend it`;
    const detail = `${shortEndedText(peer)}, and ${unasked}`;
    return {decision: 'take', proof: 'P2', reason: 'quorum-granted', detail, clauses: ['D27']};
  }
  // `quietMs` becomes the time for which a whole majority has had no heartbeat from the peer.
  const longestFirst = quorum.quietMs.toSorted((left, right) => right - left);
  const quietMs = longestFirst[needed - 1];
  const wait = {decision: 'wait', reason: 'quorum-wait', clauses: ['D22']} as const;
  if (quietMs === undefined) {
    const count = longestFirst.length;
    const detail =
      `a takeover needs ${needed} nodes to confirm ` +
      `that ${peer.node} is unreachable (so far: ${count})`;
    return {...wait, detail};
  }
  const restMs = Math.max(waitMs - quietMs, remainingRunTimeMs(peer, stopMs));
  if (restMs > 0) {
    const age = formatAge(restMs);
    const risk = `its services might run for another ${age}`;
    const detail = `${peer.node} had quorum until recently, so ${risk}`;
    // Wait at least one heartbeat interval, because only new heartbeats from the other nodes can
    // change the result.
    return {...wait, detail, waitMs: Math.max(restMs, stepMs)};
  }
  const detail =
    `${needed} nodes have had no heartbeat from ${peer.node} for ${formatAge(quietMs)}, ` +
    `so ${peer.node} has lost quorum`;
  return {
    decision: 'take',
    proof: 'P2',
    reason: 'quorum-granted',
    detail,
    clauses: ['D22', 'D7'],
  };
}

/**
 * Returns for how many more ms the peer's services might still be running. By acknowledging the
 * peer's last heartbeat, this node promised not to take over for one dead time. Relying on that
 * promise, the peer keeps running its services for that long, even if it has lost its lease. It
 * then needs up to `stopMs` to stop them (rule I13 in docs/reference/rules.md). A short lease adds
 * no wait, because the peer then suspends its services within the dead time.
 */
function remainingRunTimeMs(peer: PeerEvidence, stopMs: number): number {
  if (peer.short !== undefined) return 0;
  const silent = (link: PeerEvidence['links'][number]): number =>
    Math.min(link.ageMs ?? Infinity, link.watchedMs);
  return Math.max(0, ...peer.links.map((link) => link.deadMs + stopMs - silent(link)));
}
