/**
 * Tracks quorum: which nodes acknowledge our heartbeats, whose heartbeats each peer has received,
 * and how long quorum allows this node to run services. With `no_quorum = stop` or `self-fence`,
 * quorum acts as this node's lease.
 *
 * Quorum is used in two directions. This node's own lease lasts while a majority acknowledges its
 * heartbeats (`quorumLeaseEndMs`). A peer's lease has expired when a majority has received no
 * heartbeat from it for long enough (`quorumEvidence`). To establish that, the nodes tell each
 * other whose heartbeats they have received.
 *
 * `peer.thirdNodeReports` holds a peer's reports of the heartbeats that it has received from third
 * nodes. It has nothing to do with the etcd witness. All times are measured with our own clock, and
 * such a report can arrive late. This errs on the safe side, because the third node then appears to
 * have been unreachable for a shorter time than it really was, never for longer.
 */

import {shortLeaseMs} from '../config/times/short-lease.ts';
import type {PeerEvidence} from '../judge/types.ts';
import {isAlive, type PeerRuntime, type ThirdNodeReport} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {majorityOf} from '../lease/majority.ts';

/**
 * Returns true if the peer is excluded from the quorum and from all other counts, because an
 * operator has confirmed that it is dead. The confirmation must date from this machine's current
 * boot, because the peer may have returned while this machine was off (see outdated-endings.ts).
 */
export function isExcludedAsDead({bootId}: Engine, {confirmedDead}: PeerRuntime): boolean {
  return confirmedDead?.bootId === bootId;
}

/** Returns the number of voting nodes, including this one. */
export function nodesCounted(engine: Engine): number {
  let count = 1;
  for (const peer of engine.peers.values()) if (!isExcludedAsDead(engine, peer)) count += 1;
  return count;
}

/** Returns how many nodes form a majority. */
export function quorumSize(engine: Engine): number {
  return majorityOf(nodesCounted(engine));
}

/**
 * Returns the third node that has most recently received a heartbeat from the peer. The result is
 * null unless that heartbeat arrived within the dead time (the heartbeat timeout), and is newer
 * than the last one that this node has received.
 */
export function hearsayOf(
  {peers, config, nowMs}: Engine,
  peer: PeerRuntime,
): NonNullable<PeerEvidence['hearsay']> | null {
  const {deadMs} = config.timing;
  let latest: {node: NodeName; ageMs: number} | null = null;
  for (const other of peers.values()) {
    const report = other.thirdNodeReports.get(peer.name);
    if (report?.heardMs == null || !isLaterThanOurs(report, peer)) continue;
    const ageMs = nowMs - report.heardMs;
    if (ageMs < (latest?.ageMs ?? deadMs)) latest = {node: other.name, ageMs};
  }
  return latest === null ? null : {...latest, restMs: deadMs - latest.ageMs};
}

/** Returns true if a third node reports a newer heartbeat from the peer than we have received. */
export function isLaterThanOurs(
  {incarnation, sequence}: ThirdNodeReport,
  peer: PeerRuntime,
): boolean {
  // Compare the incarnations, which number the runs of the peer's daemon, and then the heartbeats.
  return (incarnation - peer.incarnation || sequence - peer.appliedSequence) > 0;
}

/**
 * Returns true if a majority of the nodes, including this one, acknowledges our heartbeats. Returns
 * null if the cluster does not use quorum.
 */
export function hasQuorum(engine: Engine): boolean | null {
  const {config, peers} = engine;
  if (config.quorum === null) return null;
  const answering = [...peers.values()].filter((peer) => isAnswering(peer));
  return answering.length + 1 >= quorumSize(engine);
}

/**
 * Returns the time until which quorum allows this node to run services, or -Infinity if quorum does
 * not act as a lease. Each peer grants one lease period, counted from when we sent the last
 * heartbeat that it has acknowledged (`echoSentMs`).
 *
 * With `lease = short`, a node normally has a short lease, which ends within the dead time, and
 * must request the long one. A peer that is not known to have received that request (`unaware`)
 * grants only the short lease.
 *
 * With the basis `presumed`, a new daemon is assumed to have had quorum at its start. With
 * `proven`, only real acknowledgements count.
 */
export function quorumLeaseEndMs(
  engine: Engine,
  basis: 'presumed' | 'proven' = 'presumed',
): number {
  const {config, peers, peerView, startedMs, nowMs, ownLease} = engine;
  const leaseMs = config.quorum?.leaseMs;
  if (leaseMs == null) return -Infinity;
  const endsMs = [...peers.keys()].map(
    (peer) =>
      (peerView.echoSentMs(peer) ?? -Infinity) +
      (ownLease.unaware.has(peer) ? shortLeaseMs(config) : leaseMs),
  );
  // When a confirmation that a peer is dead is cancelled, that peer counts as a voter again, so a
  // majority may need more votes than before. The lease that this node had obtained with fewer
  // votes stays valid (`graceAfterReturn`).
  const sparedMs = [...peers.values()].map(
    ({graceAfterReturn}) => graceAfterReturn?.quorumMs ?? -Infinity,
  );
  // A daemon that has just started has no quorum yet. It gets one lease period to establish quorum,
  // and its services keep running meanwhile.
  const isPresumed = basis === 'presumed' && ownLease.unaware.size === 0;
  const graceMs = isPresumed ? startedMs + leaseMs : -Infinity;
  return Math.max(ofMajority(engine, nowMs + leaseMs, endsMs), graceMs, ...sparedMs);
}

/**
 * Returns when the short lease that a quorum has granted ends. Returns -Infinity if all peers know
 * that this node has the long lease, or if quorum does not act as a lease.
 *
 * `NodeLease.stopBeginsMs` needs this time to decide when the daemon must begin to stop a service.
 * That is normally some time before the lease ends, to leave room for the stop. The short lease has
 * no such room, and relies on the guard to suspend the service, so no stop begins before this time.
 */
export function shortQuorumEndMs(engine: Engine): number {
  const {config, ownLease, peers, peerView, nowMs} = engine;
  if (config.quorum?.leaseMs == null || ownLease.unaware.size === 0) return -Infinity;
  const sentMs = [...peers.keys()].map((peer) => peerView.echoSentMs(peer) ?? -Infinity);
  return ofMajority(engine, nowMs, sentMs) + shortLeaseMs(config);
}

/**
 * Takes one time for each node, and returns the latest time that a majority of them reaches or
 * exceeds. Raft computes its commit index from the match indexes in the same way.
 */
function ofMajority(engine: Engine, ownMs: number, othersMs: readonly number[]): number {
  const latestFirst = othersMs.toSorted((left, right) => right - left);
  return [ownMs, ...latestFirst][quorumSize(engine) - 1] ?? -Infinity;
}

/**
 * Collects the evidence that a peer has lost quorum, and so its lease, for judge/leases.ts. Returns
 * null if quorum does not act as a lease. The result has these fields:
 * - `needed` is the number of nodes that form a majority.
 * - `quietMs` says for how long each node has received no heartbeat from the peer. The first value
 *   is this node's own, and the others are those of the nodes that acknowledge our heartbeats.
 * - `waitMs` is the time that `needed` of those values must reach before the peer's long lease
 *   counts as expired.
 * - `stopMs` is the longest time that the peer may take to stop its services, which is half a
 *   lease.
 * - `stepMs` is the heartbeat interval, at which new reports from the other nodes can be expected.
 */
export function quorumEvidence(
  engine: Engine,
  peer: PeerRuntime,
  links: PeerEvidence['links'],
): PeerEvidence['quorum'] {
  const {config, peers, peerView} = engine;
  const {quorum} = config;
  if (quorum?.leaseMs == null) return null;
  // Our own value is the time without a heartbeat on any link, as far as we have been listening.
  const ownMs = Math.min(
    ...links.map(({ageMs, watchedMs}) => Math.min(ageMs ?? Infinity, watchedMs)),
  );
  const quietMs = [ownMs];
  for (const other of peers.values()) {
    if (other === peer || !isAnswering(other)) continue;
    // The other node's report is at least as recent as the heartbeat of ours that it acknowledges.
    // So it has had no news of the peer from `newsMs` until `sentMs`.
    const sentMs = peerView.echoSentMs(other.name) ?? -Infinity;
    const newsMs = other.thirdNodeReports.get(peer.name)?.advancedMs ?? other.daemonSinceMs;
    quietMs.push(sentMs - newsMs);
  }
  const {waitMs, leaseMs} = quorum;
  const needed = quorumSize(engine);
  return {needed, quietMs, waitMs, stopMs: leaseMs / 2, stepMs: config.timing.beatMs};
}

/** Returns true if the peer is reachable and acknowledges our heartbeats. */
export function isAnswering(peer: PeerRuntime): boolean {
  // `peer.proven` means that heartbeats pass in both directions. It is unrelated to the `proven`
  // basis of a lease.
  return peer.proven && isAlive(peer);
}
