/**
 * A write can reach a disk or bucket long after its node has lost power. Such a write must not make
 * the node look alive, because its last report would then seem to show a split brain.
 */

import {claimsToRun} from '../state/claims.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';

/**
 * Returns since when the peer is known to be powered off, or to have been taken over. A peer that
 * is merely unreachable has no such time, so any write of it prevents a takeover or its fencing.
 */
export function outSince(engine: Engine, peer: PeerRuntime): {readonly outSinceMs?: number} {
  const {state, stateSinceMs, passedMs} = peer;
  if (isAlive(peer) || state === 'left') return {};
  const isPassed = state === 'dead' || passedMs >= stateSinceMs;
  const isOut = isPassed || engine.services.some((one) => wasTakenFrom(one, peer));
  return isOut ? {outSinceMs: Math.max(stateSinceMs, passedMs)} : {};
}

/** True if a node has started the service since the peer last reported that it runs there. */
function wasTakenFrom(service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (!claimsToRun(service, peer)) return false;
  return claimOf(service, peer)!.epoch < service.epoch;
}
