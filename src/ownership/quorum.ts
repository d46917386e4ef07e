/**
 * Tracks the majority: which nodes respond, which nodes the peers have heard, and how long the
 * majority allows this node to run services. All times are measured with our own clock. A peer's
 * report that it has heard a node can arrive late. This errs on the safe side: that node's silence
 * then looks shorter than it was, never longer.
 */

import type {PeerEvidence} from '../arbitration/types.ts';
import type {Heard} from '../heartbeat/types.ts';
import type {PeerRuntime} from '../engine/state/peer.ts';
import type {Engine} from '../engine/state/state.ts';

/** Stores which nodes `peer` has heard, as its heartbeat reports. */
export function noteWitness(engine: Engine, peer: PeerRuntime, heard: readonly Heard[]): void {
  if (engine.config.quorum === null) return;
  for (const {peer: hash, incarnation, sequence} of heard) {
    const of = engine.peersByHash.get(hash);
    if (of === undefined) continue;
    const known = peer.witness.get(of.name);
    if (known === undefined) {
      peer.witness.set(of.name, {incarnation, sequence, advancedMs: engine.nowMs});
      continue;
    }
    const isNews =
      incarnation > known.incarnation ||
      (incarnation === known.incarnation && sequence > known.sequence);
    if (isNews) Object.assign(known, {incarnation, sequence, advancedMs: engine.nowMs});
  }
}

/** True if enough nodes answer, including this one. Null if no majority is configured. */
export function hasQuorum({config, peers}: Engine): boolean | null {
  if (config.quorum === null) return null;
  const answering = [...peers.values()].filter((peer) => isAnswering(peer));
  return answering.length + 1 >= config.quorum.needed;
}

/**
 * Returns the time until which this node is allowed to run services because it belongs to a
 * majority. That time is one lease period after we sent the last heartbeat that a majority has
 * acknowledged. Returns -Infinity if no majority lease is configured.
 */
export function quorumRightMs(
  {config, peers, peerView, startedMs}: Engine,
  basis: 'presumed' | 'proven' = 'presumed',
): number {
  const {quorum} = config;
  if (quorum?.leaseMs == null) return -Infinity;
  const answeredMs = [...peers.keys()].map((peer) => peerView.echoSentMs(peer) ?? -Infinity);
  answeredMs.sort((left, right) => right - left);
  const last = answeredMs[quorum.needed - 2] ?? -Infinity;
  // A daemon that has just started has no majority yet. It gets one lease period to find one, and
  // its services keep running meanwhile.
  return Math.max(last, basis === 'presumed' ? startedMs : -Infinity) + quorum.leaseMs;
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
    const newsMs = other.witness.get(peer.name)?.advancedMs ?? other.lifeSinceMs;
    quietMs.push(sentMs - newsMs);
  }
  const {needed, waitMs, leaseMs} = quorum;
  return {needed, quietMs, waitMs, stopMs: leaseMs / 2, stepMs: config.timing.beatMs};
}

function isAnswering({state, proven}: PeerRuntime): boolean {
  return proven && (state === 'alive' || state === 'degraded');
}
