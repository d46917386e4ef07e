/**
 * Checks whether an unreachable peer has requested the long lease.
 *
 * With `lease = short`, a node's lease normally expires within the dead time (the heartbeat
 * timeout). A node that is alive but in trouble requests the long lease instead (own-lease.ts). So
 * when a peer's short lease has expired, this node must look for such a request before it takes
 * over. It reads the heartbeat disks, and asks the other nodes what they have received from that
 * peer.
 *
 * For example, node1's heartbeats stop arriving on the network. If node1 has only lost its network,
 * node2 finds the request on a disk and must respect the long lease. If node1 has crashed,
 * there is no request, and node2 can take over at once.
 *
 * This file starts the check. `shortEvidence` evaluates it, and its result `short` is absent until
 * the short lease has expired. After that, `short.onDisks` is true once the disks have shown that
 * there is NO request, and `short.byMajority` once a majority of the nodes has reported the same.
 */

import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {hasShortLease} from '../../config/times/short-lease.ts';
import {shortEndMs, shortEvidence} from '../../ownership/short-lease.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';

/** Begins the check for each peer whose short lease has just expired. */
export function checkForLongLeaseRequests(engine: Engine): void {
  if (!hasShortLease(engine.config)) return;
  for (const peer of engine.peers.values()) {
    if (engine.nowMs < peerCheckDueMs(engine, peer)) continue;
    peer.checkedMs = engine.nowMs;
    // Send a heartbeat and read the disks at once.
    engine.announce = engine.readsAgain = true;
  }
}

/** Returns when the next short lease of a peer expires, or Infinity if no check is pending. */
export function checkDueMs(engine: Engine): number {
  if (!hasShortLease(engine.config)) return Infinity;
  return Math.min(...[...engine.peers.values()].map((peer) => peerCheckDueMs(engine, peer)));
}

/**
 * Returns when the peer's short lease expires, or Infinity if the check for that expiry has already
 * begun (at `checkedMs`) or the peer may have the long lease.
 */
function peerCheckDueMs(engine: Engine, peer: PeerRuntime): number {
  const endMs = shortEndMs(engine, peer);
  return peer.checkedMs < endMs ? endMs : Infinity;
}

/**
 * Returns true if our heartbeats should ask the other nodes to reply at once. That is needed if the
 * lease is based on quorum, and too few nodes have confirmed that they saw no request. We ask only
 * for one heartbeat interval after the check began.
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
 * Declares the peer unreachable on the heartbeat disks ahead of time, if its short lease has
 * expired and the disks hold no request from it. Returns true if it did so. Call this after a read
 * of the disks.
 *
 * Normally, a peer counts as alive on a disk until its heartbeat there has stayed unchanged for the
 * disk's own timeout. Waiting for that timeout would delay a takeover that is already safe.
 */
export function expirePeerOnDisks(engine: Engine, peer: PeerRuntime): boolean {
  if (shortEvidence(engine, peer).short?.onDisks !== true) return false;
  // A track times the peer's heartbeats on one link or disk. `giveUp` ends its timeout now.
  for (const track of engine.peerView.tracksOf(peer.name)) {
    if (track.medium.kind === 'disk') track.giveUp();
  }
  return true;
}
