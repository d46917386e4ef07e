/**
 * Decides whether an unreachable peer must have stopped its services, because its leases have
 * expired. All times are measured with this node's clock. A source that this node cannot use itself
 * proves nothing. A lease can come from two sources:
 * - Stores, which are the heartbeat disks, the buckets and the witness: a node that is cut off may
 *   run services only while it can write heartbeats to its own area there, its slot. So a slot that
 *   stays unchanged for long enough is a proof. Each group of stores must give that proof.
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
import {refusal, storeName, take} from './types.ts';
import type {DiskEvidence, RuleDecision, PeerEvidence} from './types.ts';
import {groupsOf, inEveryGroup, type Stores} from '../lease/groups.ts';

/**
 * Combines the decisions from each group of stores and from the quorum into one. The most
 * cautious one wins: a refusal comes first, then a wait. If all permit the takeover, the weakest of
 * their proofs is used. Returns null if no lease is configured.
 */
export function judgeLeases(peer: PeerEvidence): RuleDecision | null {
  const parts = [
    ...groupsOf(storesIn(peer)).map((group) => judgeGroup(peer, group)),
    judgeQuorum(peer),
  ];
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
 * The peer has lost a store if its short lease has ended, or if its slot has been unchanged both for
 * `leaseMs` and for the dead time of that store. Where quorum acts as the lease, it decides alone: a
 * majority must have received no heartbeat from the peer for `deadMs`.
 */
export function mayFenceWithoutDelay(
  peer: PeerEvidence,
  {leaseMs, deadMs}: {readonly leaseMs: number; readonly deadMs: number},
): boolean {
  const {quorum, short} = peer;
  if (quorum !== null) return quorum.quietMs.filter((ms) => ms >= deadMs).length >= quorum.needed;
  return inEveryGroup(
    storesIn(peer),
    (store) =>
      isUsable(store) &&
      (short?.onDisks === true || seenUnchangedMs(store) >= Math.max(leaseMs, store.deadMs)),
  );
}

function storesIn({disks: all}: PeerEvidence): Stores<DiskEvidence> {
  return {
    disks: all.filter(({isWitness}) => isWitness !== true),
    witness: all.find(({isWitness}) => isWitness === true) ?? null,
  };
}

/** The two groups follow the same rules, but have their own reason codes. */
function reasonsFor([first]: readonly DiskEvidence[]) {
  return first?.isWitness === true
    ? ({unusable: 'arbiter-unreachable', wait: 'arbiter-wait', take: 'arbiter-granted'} as const)
    : ({unusable: 'disk-unreadable', wait: 'disk-wait', take: 'disk-lease-expired'} as const);
}

/** Decides from the peer's slots in one group of stores whether to take over, wait or refuse. */
function judgeGroup(peer: PeerEvidence, group: readonly DiskEvidence[]): RuleDecision {
  const usable = group.filter(isUsable);
  // A majority of the stores must be usable: two of three, both of two, or the only one.
  if (!isMajority(usable.length, group.length))
    return refuseWithoutSlot(peer, group[0]!) ?? refuseUnusable(peer, group);
  // `short.onDisks` is true if the peer's short lease has ended, and the stores show no request for
  // the long one.
  if (peer.short?.onDisks !== true) return judgeLongLease(peer, usable);
  const detail = `${shortEndedText(peer)}, and no extension was requested on ${names(usable)}`;
  return take('P2', reasonsFor(group).take, detail, 'D27');
}

/**
 * Refuses if the witness works for this node, but the peer has no slot there. Unlike a fault of the
 * witness, this does not suggest that this node is the one that is cut off.
 */
function refuseWithoutSlot({node}: PeerEvidence, store: DiskEvidence): RuleDecision | null {
  if (store.lacksSlot === undefined || !isAccessible(store)) return null;
  const detail =
    store.lacksSlot === 'unused'
      ? `${node} has never written to the witness, so it has no lease there that could expire`
      : `${node} runs release 0.6, whose lease on the witness this release cannot check`;
  return refusal('refuse', 'arbiter-no-member', detail, 'D14');
}

function refuseUnusable({node}: PeerEvidence, group: readonly DiskEvidence[]): RuleDecision {
  const unusable = group.filter((store) => !isUsable(store));
  const why =
    group.find((store) => store.fault !== null)?.fault ??
    `this node cannot read it, cannot write to it, or has not yet seen a heartbeat from ${node} on it`;
  const detail = `${node}'s lease cannot be checked on ${names(unusable)} (${why})`;
  return refusal('refuse', reasonsFor(group).unusable, detail, 'D9');
}

/** Returns the message that the peer's short lease has ended. */
function shortEndedText({node}: PeerEvidence): string {
  return `${node}'s lease has expired`;
}

/**
 * Decides about a long or extended lease on a group of stores. The takeover is permitted once each of the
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
  const wait = {decision: 'wait', reason: reasonsFor(usable).wait, clauses: ['D5']} as const;
  if (waitMs > 0) return {...wait, detail: `${rest} for ${formatAge(waitMs)}`, waitMs};
  if (usable.some((disk) => seenUnchangedMs(disk) < disk.waitMs)) {
    return {...wait, detail: `${rest}, so this node waits for its next read there`};
  }
  // If the peer has announced a watchdog, the waiting time included its reset, which gives P3.
  const attested = usable.every((disk) => disk.watchdogMs > 0);
  return {
    decision: 'take',
    proof: attested ? 'P3' : 'P2',
    reason: reasonsFor(usable).take,
    detail:
      `${peer.node}'s lease has expired (no heartbeat on ${names(usable)} for ` +
      `${formatAge(Math.min(...usable.map(seenUnchangedMs)))})`,
    clauses: [attested ? 'D6' : 'D7'],
  };
}

/** Returns true if the store is accessible, and has shown a valid heartbeat of the peer. */
function isUsable(store: DiskEvidence): boolean {
  return isAccessible(store) && store.watchedMs > 0;
}

/** Returns true if this node has recently read and written the store, and trusts it. */
function isAccessible({readAgeMs, writeAgeMs, deadMs, fault}: DiskEvidence): boolean {
  return Math.max(readAgeMs ?? Infinity, writeAgeMs ?? Infinity) < deadMs && fault === null;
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
  return disks.map(storeName).join(', ');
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
