/**
 * Determines whether an unreachable peer that had the short lease is now without any lease
 * (docs/reference/rules.md). That takes two facts: its short lease has *expired*, which is only a
 * matter of time, and it has not obtained the long lease instead.
 *
 * With `lease = short`, a healthy node's lease expires less than one dead time (the heartbeat
 * timeout) after it sent a heartbeat that we acknowledged. A node that is in trouble requests the
 * long lease before then. For example, node1's heartbeats stop, and node2 does the following:
 * 1. It checks that node1's last heartbeat announced the short lease, and waits for one dead time
 *    after node1's last sign of life, by when that lease has expired (`shortEndMs`).
 * 2. It then looks for a request, in the place that grants the lease:
 *    - With heartbeat disks, it writes its own request first, and then reads node1's area (`slot`)
 *      on a majority of the disks (`findsNoRequest`).
 *    - With quorum, a majority of the nodes must report that they have received no request
 *      (`majorityGrantedNoLongLease`).
 *    - With the witness (an etcd server), it writes a takeover claim in a transaction that fails if
 *      node1 has made a request (`revisionsForEarlyClaim`).
 * 3. If there is no request, node1 has no lease left. Otherwise node2 must respect the long lease.
 *
 * An `incarnation` (`life` in the witness) is the number of one run of a node's daemon, and a
 * `sequence` is the number of a heartbeat. A `ThirdNodeReport` holds what a third node says about
 * the last heartbeat that it has received from the peer.
 *
 * A *takeover claim* is a record on the witness that tells the peer not to resume its services. The
 * *guard* is the process that enforces a node's lease, and it makes the request if the daemon fails
 * to.
 */

import {isLeasedByMajority, leasesOf, promiseMs} from '../config/times/inequalities.ts';
import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerEvidence} from '../judge/types.ts';
import type {PeerRuntime, ThirdNodeReport} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import {endsWithCleanShutdown, lastIncarnation} from './endings.ts';
import {isAnswering, isLaterThanOurs, quorumSize} from './quorum.ts';
import {readsSlotOf} from './slot-trust.ts';

/**
 * Returns the time from which this node may look for the peer's request for the long lease, because
 * the peer's short lease has certainly expired by then. Returns Infinity if the peer is not known
 * to have had the short lease.
 *
 * The wait is one dead time, for which an acknowledgement is valid, plus `uncertaintyWaitMs`. It
 * counts from the peer's last sign of life. It counts from a later moment if this node began to
 * watch a link or disk only later, or if a third node has received a newer heartbeat from the peer.
 */
export function shortEndMs(engine: Engine, peer: PeerRuntime): number {
  const {config, media} = engine;
  if (!hasShortLease(config)) return Infinity;
  const signsMs = [peer.lastSignOfLifeMs, ...media.map(({watchedSinceMs}) => watchedSinceMs)];
  for (const {report} of nonGrantingPeers(engine, peer)) {
    if (isLaterThanOurs(report, peer)) signsMs.push(report.advancedMs);
  }
  return Math.max(...signsMs) + promiseMs(config) + uncertaintyWaitMs(engine, peer);
}

/**
 * Returns the extra wait that keeps a restarted daemon from breaking a promise of its predecessor.
 * An earlier daemon on this node may have acknowledged the peer's request for the long lease, and
 * this daemon would not know. Returns Infinity if the peer is not known to have the short lease.
 *
 * Half a lease is enough, because an acknowledgement does not grant a whole lease. It lets the peer
 * run its services for one dead time, which `shortEndMs` already includes, and then stop them, for
 * which at most half a lease is allowed (`stopReserveMs`). A long lease from the disks, the witness
 * or a majority is ruled out separately, by looking for the request there.
 */
function uncertaintyWaitMs(engine: Engine, peer: PeerRuntime): number {
  // Without any heartbeat from the peer, only a clean shutdown of its latest daemon, recorded on
  // the witness, rules out the long lease.
  if (peer.incarnation === 0) {
    const member = engine.witness.rows.get(peer.name)?.member;
    return member?.left === true && member.life >= lastIncarnation(engine, peer) ? 0 : Infinity;
  }
  if (peer.lease !== 'short' || peer.incarnation < peer.latestIncarnation) return Infinity;
  // If this daemon has been in contact with the peer, or the peer has shut down, no earlier grant
  // is still in effect. Otherwise wait for the longest stop, which is half a lease.
  if (peer.wasEverConnected || endsWithCleanShutdown(engine, peer)) return 0;
  return Math.max(...leasesOf(engine.config).map(({leaseMs}) => leaseMs)) / 2;
}

/**
 * Collects the evidence with which judge/leases.ts can permit a takeover without waiting for the
 * long lease. Returns `{}` until the peer's short lease has expired. After that, `short` says
 * whether the disks, and whether a majority of the nodes, show that the peer has not obtained the
 * long lease.
 */
export function shortEvidence(engine: Engine, peer: PeerRuntime): Pick<PeerEvidence, 'short'> {
  const endMs = shortEndMs(engine, peer);
  if (engine.nowMs < endMs) return {};
  const onDisks = findsNoRequest(engine, peer, endMs);
  return {short: {onDisks, byMajority: majorityGrantedNoLongLease(engine, peer, endMs)}};
}

/**
 * Returns true if a majority of the disks was read after `endMs`, and no disk holds a request from
 * the peer for the long lease. This node must have written its own request before the read. So if
 * two nodes lose contact, at most one of them can find no request.
 */
function findsNoRequest(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {peerView, nowMs, ownLease, config} = engine;
  // `peer.askedOn` lists the disks on which the peer's guard has stored a request. A read counts
  // only if our own slot already held our own request, that is, if the heartbeat in that slot
  // (`readSequence`) was not older than our first request (`askedSequence`).
  if (ownLease.isShort || config.disks.some(({id}) => peer.askedOn.has(id))) return false;
  return readsSlotOf(engine, peer, ({id, readMs, readSequence = 0}) => {
    const hasSlot = peerView.health(peer.name, id, nowMs).watchedMs > 0;
    return hasSlot && (readMs ?? -Infinity) >= endMs && readSequence >= ownLease.askedSequence;
  });
}

/**
 * Returns true if a majority of the nodes, including this one, has not granted the peer the long
 * lease. A third node counts if `nonGrantingPeers` selects it and its report dates from `endMs` or
 * later, when the short lease had expired. The peer therefore had no lease at that moment, and a
 * later request cannot revive an expired lease.
 */
function majorityGrantedNoLongLease(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {config, peerView, nowMs} = engine;
  // An earlier daemon on a third node may have granted a request that its current daemon knows
  // nothing about. So that node counts only if the peer was in contact with us after the current
  // daemon started, or if any such grant has expired.
  const knowsAll = ({daemonSinceMs}: PeerRuntime): boolean =>
    (peerView.echoSentMs(peer.name) ?? 0) > daemonSinceMs ||
    nowMs - daemonSinceMs >= config.quorum!.waitMs;
  const sure = nonGrantingPeers(engine, peer).filter(
    ({other}) => other.reportedMs >= endMs && knowsAll(other),
  );
  return isLeasedByMajority(config) && sure.length + 1 >= quorumSize(engine);
}

/**
 * Returns the third nodes that cannot have granted the peer the long lease, each with its report. A
 * round is one heartbeat on each link. To grant the long lease, a node must acknowledge a round
 * after the one that first carried the request. This node has seen no request, so a third node that
 * is at most one round ahead of it cannot have granted one.
 */
function nonGrantingPeers(
  {peers, config}: Engine,
  peer: PeerRuntime,
): readonly {readonly other: PeerRuntime; readonly report: ThirdNodeReport}[] {
  if (!isLeasedByMajority(config)) return [];
  return [...peers.values()].flatMap((other) => {
    const report = other.thirdNodeReports.get(peer.name);
    if (report?.incarnation !== peer.incarnation || report.sequence === 0) return [];
    const isNear = report.sequence <= peer.appliedSequence + config.links.length;
    const counts = isNear && isAnswering(other) && other.configDigest === config.digest;
    return counts ? [{other, report}] : [];
  });
}

/**
 * Returns the etcd revisions for an early takeover claim, which is one that does not wait for the
 * peer's lease in etcd to run out. Returns null if the claim must wait. etcd accepts an early claim
 * only if two of the peer's entries still have these revisions:
 * - `term` says whether the peer's lease is short or long. The name means a duration, not an
 *   election term. A request for the long lease changes this entry, and so makes the claim fail.
 * - `member` records which run of the peer's daemon uses the witness, and with which settings. A
 *   restart of that daemon changes this entry, and so makes the claim fail too.
 */
export function revisionsForEarlyClaim(
  engine: Engine,
  peer: PeerRuntime,
): {readonly termRevision: number; readonly memberRevision: number} | null {
  const {term, member} = engine.witness.rows.get(peer.name) ?? {};
  if (term?.isShort !== true || term.life !== member?.life) return null;
  if (member.life !== peer.incarnation || engine.nowMs < shortEndMs(engine, peer)) return null;
  return {termRevision: term.revision, memberRevision: member.revision};
}
