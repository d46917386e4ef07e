/**
 * Checks whether an unreachable peer has requested the long lease.
 *
 * With `lease = short`, a node's lease normally expires within the dead time. A node that is alive
 * but in trouble requests the long lease instead (own-lease.ts). So when a peer's short lease has
 * expired, this node must look for such a request before it takes over. It reads the heartbeat
 * disks, and asks the other nodes what they have received from that peer.
 */

import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {hasShortLease} from '../../config/times/short-lease.ts';
import {shortEndMs, shortEvidence} from '../../ownership/short-lease.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

/** Begins the check for each peer whose short lease has just expired. */
export function checkForRequests(engine: Engine): void {
  if (!hasShortLease(engine.config)) return;
  for (const peer of engine.peers.values()) {
    if (engine.nowMs < dueMs(engine, peer)) continue;
    peer.checkedMs = engine.nowMs;
    engine.announce = engine.readsAgain = true;
    markAllDirty(engine);
  }
}

/** Returns when the next short lease of a peer expires, or Infinity if no check is pending. */
export function checkDueMs(engine: Engine): number {
  if (!hasShortLease(engine.config)) return Infinity;
  return Math.min(...[...engine.peers.values()].map((peer) => dueMs(engine, peer)));
}

function dueMs(engine: Engine, peer: PeerRuntime): number {
  const endMs = shortEndMs(engine, peer);
  return peer.checkedMs < endMs ? endMs : Infinity;
}

/**
 * Returns true if our heartbeats should ask the other nodes to reply at once. That is needed if the
 * lease is based on quorum, and too few nodes have confirmed that they saw no request.
 */
export function awaitsReports(engine: Engine): boolean {
  const {config, peers, nowMs} = engine;
  if (!isLeasedByMajority(config)) return false;
  const isAwaited = (peer: PeerRuntime): boolean =>
    nowMs < peer.checkedMs + config.timing.beatMs &&
    shortEvidence(engine, peer).short?.byMajority === false;
  return [...peers.values()].some(isAwaited);
}

/**
 * Ends the wait for the disks' dead time if the peer's short lease has expired and the disks hold
 * no request from it. The peer then counts as unreachable on the disks too, and the result is true.
 * Call this after a read of the disks.
 */
export function giveUpSlots(engine: Engine, peer: PeerRuntime): boolean {
  if (shortEvidence(engine, peer).short?.onDisks !== true) return false;
  for (const track of engine.peerView.tracksOf(peer.name)) {
    if (track.medium.kind === 'disk') track.giveUp();
  }
  return true;
}
