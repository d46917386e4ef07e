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
 *    - With stores, it writes its own request first, and then reads node1's area (`slot`) on a
 *      majority of every group (`findsNoRequest`).
 *    - With quorum, a majority of the nodes must report that they have received no request
 *      (`majorityGrantedNoLongLease`).
 * 3. If there is no request, node1 has no lease left. Otherwise node2 must respect the long lease.
 *
 * An `incarnation` is the number of one run of a node's daemon, and a
 * `sequence` is the number of a heartbeat. A `ThirdNodeReport` holds what a third node says about
 * the last heartbeat that it has received from the peer.
 *
 * The *guard* is the process that enforces a node's lease, and it makes the request if the daemon
 * fails to.
 */

import {isLeasedByMajority, leasesOf, promiseMs} from '../config/times/inequalities.ts';
import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerEvidence} from '../judge/types.ts';
import type {PeerRuntime, ThirdNodeReport} from '../state/peer.ts';
import type {Engine, MediumRuntime} from '../state/state.ts';
import {endsWithCleanShutdown} from './endings.ts';
import {isAnswering, isLaterThanOurs, quorumSize} from './quorum.ts';
import {hasSlot, trustedSlot} from './slot-trust.ts';
import {inEveryGroup, storesOf} from '../lease/groups.ts';
import {isShort} from '../lease/terms.ts';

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
 * which at most half a lease is allowed (`stopReserveMs`). A long lease from the stores or a
 * majority is ruled out separately, by looking for the request there.
 */
function uncertaintyWaitMs(engine: Engine, peer: PeerRuntime): number {
  if (peer.lease !== 'short' || peer.incarnation < peer.latestIncarnation) return Infinity;
  // If this daemon has been in contact with the peer, or the peer has shut down, no earlier grant
  // is still in effect. Otherwise wait for the longest stop, which is half a lease.
  if (peer.wasEverConnected || endsWithCleanShutdown(engine, peer)) return 0;
  return Math.max(...leasesOf(engine.config).map(({leaseMs}) => leaseMs)) / 2;
}

/**
 * Collects the evidence with which judge/leases.ts can permit a takeover without waiting for the
 * long lease. Returns `{}` until the peer's short lease has expired. After that, `short` says
 * whether the stores, and whether a majority of the nodes, show that the peer has not obtained the
 * long lease.
 */
export function shortEvidence(engine: Engine, peer: PeerRuntime): Pick<PeerEvidence, 'short'> {
  const endMs = shortEndMs(engine, peer);
  if (engine.nowMs < endMs) return {};
  const onDisks = findsNoRequest(engine, peer, endMs);
  return {short: {onDisks, byMajority: majorityGrantedNoLongLease(engine, peer, endMs)}};
}

/**
 * Returns true if a majority of every group was read after `endMs`, and no store holds a request
 * from the peer for the long lease. This node must have written its own request before the read. So
 * if two nodes lose contact, at most one of them can find no request.
 */
function findsNoRequest(engine: Engine, peer: PeerRuntime, endMs: number): boolean {
  const {ownLease, grants, config} = engine;
  // `peer.askedOn` lists the stores on which the peer's guard has stored a request. A read counts
  // only if our own slot already held our own request, that is, if the heartbeat in that slot
  // (`readSequence`) was not older than our first request (`askedSequence`).
  const stores = storesOf(config);
  if (stores.length === 0 || isShort(grants.terms) || stores.some(({id}) => peer.askedOn.has(id)))
    return false;
  const isRead = ({id, readMs, readSequence = 0}: MediumRuntime): boolean =>
    hasSlot(engine, peer, id) &&
    (readMs ?? -Infinity) >= endMs &&
    readSequence >= ownLease.askedSequence;
  return inEveryGroup(config, trustedSlot(engine, peer, isRead));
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
