/**
 * Guards against delayed disk heartbeats. A write can reach a shared disk or an S3 bucket long
 * after its node has lost power. Such a write must not make the node look alive, because its last
 * report, which says that it runs the service, would then look like a split brain.
 */

import {reportsRunning} from '../state/reports.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {reportOf, type Engine} from '../state/state.ts';

/**
 * Returns `{outSinceMs}`, the time since which the peer is known to be powered off or to have had a
 * service taken over. The heartbeat receiver uses this time to recognize a delayed write.
 *
 * Returns `{}` for any other peer. So any write from a peer that is merely unreachable is a sign of
 * life, which prevents a takeover or fencing.
 */
export function outSince(engine: Engine, peer: PeerRuntime): {readonly outSinceMs?: number} {
  const {state, stateSinceMs, passedMs} = peer;
  // `left` means that the peer's daemon has announced its shutdown.
  if (isAlive(peer) || state === 'left') return {};
  // `passedMs` is when this node last began a takeover from the peer, and `stateSinceMs` is when
  // the peer entered its current state, such as unreachable.
  const isPassed = state === 'dead' || passedMs >= stateSinceMs;
  const isOut = isPassed || engine.services.some((one) => wasTakenFrom(one, peer));
  return isOut ? {outSinceMs: Math.max(stateSinceMs, passedMs)} : {};
}

/**
 * Returns true if the peer last reported that it runs the service, but another node has started the
 * service since then. The epoch shows this, because it grows with each start.
 */
function wasTakenFrom(service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (!reportsRunning(service, peer)) return false;
  return reportOf(service, peer)!.epoch < service.epoch;
}
