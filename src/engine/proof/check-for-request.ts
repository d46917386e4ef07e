/**
 * When the short lease of a silent node has ended, this node checks at once whether it has asked
 * for the long one: it reads the disks, and asks the other nodes what they have heard.
 */

import {isLeasedByMajority} from '../../config/times/inequalities.ts';
import {hasShortLease} from '../../config/times/short-lease.ts';
import {shortEndMs, shortEvidence} from '../../ownership/short-lease.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

export function checkForRequests(engine: Engine): void {
  if (!hasShortLease(engine.config)) return;
  for (const peer of engine.peers.values()) {
    if (engine.nowMs < dueMs(engine, peer)) continue;
    peer.checkedMs = engine.nowMs;
    engine.announce = engine.readsAgain = true;
    markAllDirty(engine);
  }
}

export function checkDueMs(engine: Engine): number {
  if (!hasShortLease(engine.config)) return Infinity;
  return Math.min(...[...engine.peers.values()].map((peer) => dueMs(engine, peer)));
}

function dueMs(engine: Engine, peer: PeerRuntime): number {
  const endMs = shortEndMs(engine, peer);
  return peer.checkedMs < endMs ? endMs : Infinity;
}

/** True if our heartbeats are to ask the other nodes for an answer. */
export function awaitsReports(engine: Engine): boolean {
  const {config, peers, nowMs} = engine;
  if (!isLeasedByMajority(config)) return false;
  const isAwaited = (peer: PeerRuntime): boolean =>
    nowMs < peer.checkedMs + config.timing.beatMs &&
    shortEvidence(engine, peer).short?.byMajority === false;
  return [...peers.values()].some(isAwaited);
}

/** Call this after a read. Without a request the peer is silent on the disks too: returns true. */
export function giveUpSlots(engine: Engine, peer: PeerRuntime): boolean {
  if (shortEvidence(engine, peer).short?.onDisks !== true) return false;
  for (const track of engine.peerView.tracksOf(peer.name)) {
    if (track.medium.kind === 'disk') track.giveUp();
  }
  return true;
}
