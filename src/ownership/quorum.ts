/**
 * Tracks quorum: which nodes acknowledge our heartbeats, and whose heartbeats each peer has
 * received. With `no_quorum = stop` or `self-fence`, quorum acts as this node's lease.
 *
 * Quorum is used in two directions. This node's own lease lasts while a majority acknowledges its
 * heartbeats (lease/lease.ts). A peer's lease has expired when a majority has received no
 * heartbeat from it for long enough (`quorumEvidence`). To establish that, the nodes tell each
 * other whose heartbeats they have received.
 *
 * `peer.thirdNodeReports` holds a peer's reports of the heartbeats that it has received from third
 * nodes. It has nothing to do with the etcd witness. All times are measured with our own clock, and
 * such a report can arrive late. This errs on the safe side, because the third node then appears to
 * have been unreachable for a shorter time than it really was, never for longer.
 */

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
