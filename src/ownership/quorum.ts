/**
 * Tracks the majority: which nodes respond, which nodes the peers have heard, and how long the
 * majority allows this node to run services. All times are measured with our own clock. A peer's
 * report that it has heard a node can arrive late. This errs on the safe side: that node's silence
 * then looks shorter than it was, never longer.
 */

import {shortLeaseMs} from '../config/times/short-lease.ts';
import type {PeerEvidence} from '../judge/types.ts';
import {isAlive, type PeerRuntime, type Witness} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';

/**
 * True if the peer is left out of every count, because an operator has confirmed that it is dead.
 * The confirmation must be from this boot: see `isOutdated` in endings.ts.
 */
export function isCountedOut({bootId}: Engine, {confirmedDead}: PeerRuntime): boolean {
  return confirmedDead?.bootId === bootId;
}

/** The number of nodes that count, including this one. */
export function nodesCounted(engine: Engine): number {
  let count = 1;
  for (const peer of engine.peers.values()) if (!isCountedOut(engine, peer)) count += 1;
  return count;
}

/** How many nodes form a majority. */
export function majorityOf(engine: Engine): number {
  return Math.floor(nodesCounted(engine) / 2) + 1;
}

/**
 * Returns the third node that has heard the peer most recently, if that was within the dead time
 * and later than this node has heard it. Otherwise null.
 */
export function hearsayOf(
  {peers, config, nowMs}: Engine,
  peer: PeerRuntime,
): NonNullable<PeerEvidence['hearsay']> | null {
  const {deadMs} = config.timing;
  let latest: {node: NodeName; ageMs: number} | null = null;
  for (const other of peers.values()) {
    const report = other.witness.get(peer.name);
    if (report?.heardMs == null || !isLaterThanOurs(report, peer)) continue;
    const ageMs = nowMs - report.heardMs;
    if (ageMs < (latest?.ageMs ?? deadMs)) latest = {node: other.name, ageMs};
  }
  return latest === null ? null : {...latest, restMs: deadMs - latest.ageMs};
}

export function isLaterThanOurs({incarnation, sequence}: Witness, peer: PeerRuntime): boolean {
  return (incarnation - peer.incarnation || sequence - peer.appliedSequence) > 0;
}

/** True if enough nodes answer, including this one. Null if no majority is configured. */
export function hasQuorum(engine: Engine): boolean | null {
  const {config, peers} = engine;
  if (config.quorum === null) return null;
  const answering = [...peers.values()].filter((peer) => isAnswering(peer));
  return answering.length + 1 >= majorityOf(engine);
}

/**
 * Returns the time until which this node is allowed to run services because it belongs to a
 * majority. Each node allows that for one lease after we sent the last heartbeat that it has
 * acknowledged. Returns -Infinity if no majority lease is configured.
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
  const sparedMs = [...peers.values()].map(({spared}) => spared?.quorumMs ?? -Infinity);
  // A daemon that has just started has no majority yet. It gets one lease period to find one, and
  // its services keep running meanwhile.
  const isPresumed = basis === 'presumed' && ownLease.unaware.size === 0;
  const graceMs = isPresumed ? startedMs + leaseMs : -Infinity;
  return Math.max(ofMajority(engine, nowMs + leaseMs, endsMs), graceMs, ...sparedMs);
}

/** The end of the short lease from a majority. -Infinity if all nodes know of the long one. */
export function shortQuorumEndMs(engine: Engine): number {
  const {config, ownLease, peers, peerView, nowMs} = engine;
  if (config.quorum?.leaseMs == null || ownLease.unaware.size === 0) return -Infinity;
  const sentMs = [...peers.keys()].map((peer) => peerView.echoSentMs(peer) ?? -Infinity);
  return ofMajority(engine, nowMs, sentMs) + shortLeaseMs(config);
}

/** The latest time that a majority reaches. */
function ofMajority(engine: Engine, ownMs: number, othersMs: readonly number[]): number {
  const latestFirst = othersMs.toSorted((left, right) => right - left);
  return [ownMs, ...latestFirst][majorityOf(engine) - 1] ?? -Infinity;
}

export function quorumEvidence(
  engine: Engine,
  peer: PeerRuntime,
  links: PeerEvidence['links'],
): PeerEvidence['quorum'] {
  const {config, peers, peerView} = engine;
  const {quorum} = config;
  if (quorum?.leaseMs == null) return null;
  const ownMs = Math.min(
    ...links.map(({ageMs, watchedMs}) => Math.min(ageMs ?? Infinity, watchedMs)),
  );
  const quietMs = [ownMs];
  for (const other of peers.values()) {
    if (other === peer || !isAnswering(other)) continue;
    const sentMs = peerView.echoSentMs(other.name) ?? -Infinity;
    const newsMs = other.witness.get(peer.name)?.advancedMs ?? other.daemonSinceMs;
    quietMs.push(sentMs - newsMs);
  }
  const {waitMs, leaseMs} = quorum;
  const needed = majorityOf(engine);
  return {needed, quietMs, waitMs, stopMs: leaseMs / 2, stepMs: config.timing.beatMs};
}

export function isAnswering(peer: PeerRuntime): boolean {
  return peer.proven && isAlive(peer);
}
