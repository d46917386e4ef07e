/**
 * When a service may outlive its daemon, because all other nodes are off (docs/reference/rules.md).
 */

import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import {leaseOf} from './arbiter.ts';
import {isCountedOut} from './quorum.ts';
import {slotDoubt} from './slot-trust.ts';

/** True if a majority of the shared disks works, or the arbiter. */
export function hasMedium({media, config, arbiter}: Engine): boolean {
  const working = media.filter(({kind, fault}) => kind === 'disk' && fault === null);
  return (
    working.length * 2 > config.disks.length || (config.arbiter !== null && arbiter.fault === null)
  );
}

/**
 * True if no other node shows life, and the guard's lease watcher would see one that comes back.
 * This alone extends no deadline: only what the lease watcher reads does.
 */
export function isAlone(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isSeenOff(engine, peer)) return false;
  // An access that was under way during a stall has timed out, and says nothing about the medium.
  return hasMedium(engine) || engine.nowMs < engine.guard.trustedMs;
}

function isSeenOff(engine: Engine, peer: PeerRuntime): boolean {
  const {config, peerView, nowMs} = engine;
  if (peer.state !== 'left' && peer.state !== 'dead' && peer.state !== 'silent') return false;
  const isTrusted = config.disks.every(
    ({id}) => (peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(peer, id)) === null,
  );
  return isTrusted && leaseOf(engine, peer) === null;
}

/**
 * True if an operator has confirmed that all other nodes are dead, and there is nothing on which to
 * watch for them. The confirmations then replace the lease, for the guard as for the daemon.
 */
export function isBeyondLease(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isCountedOut(engine, peer)) return false;
  return !hasMedium(engine);
}
