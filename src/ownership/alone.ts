/**
 * When a service may outlive its daemon, because all other nodes are off (docs/reference/rules.md).
 */

import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine, MediumRuntime} from '../state/state.ts';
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
  if (maySeemShort(engine)) return false;
  // An access that was under way during a stall has timed out, and says nothing about the medium.
  return hasMedium(engine) || engine.nowMs < engine.guard.trustedMs;
}

/** A node that comes back would then wait for no lease. The slot may be an earlier daemon's. */
function maySeemShort({config, media, ownLease}: Engine): boolean {
  const isUnwritten = ({kind, writeMs}: MediumRuntime): boolean =>
    kind === 'disk' && writeMs === null;
  const written = config.disks.length - media.filter(isUnwritten).length;
  const isOld =
    hasShortLease(config) && config.disks.length > 0 && 2 * written <= config.disks.length;
  return isOld || hasUnawareMedium({config, ownLease});
}

/** True if a disk or the arbiter may take this node's lease for short. */
export function hasUnawareMedium({config, ownLease}: Pick<Engine, 'config' | 'ownLease'>): boolean {
  const media = [...config.disks, ...(config.arbiter === null ? [] : [config.arbiter])];
  return media.some(({id}) => ownLease.unaware.has(id));
}

function isSeenOff(engine: Engine, peer: PeerRuntime): boolean {
  const {config, peerView, nowMs} = engine;
  if (peer.state !== 'left' && peer.state !== 'dead' && peer.state !== 'silent') return false;
  const isTrusted = config.disks.every(
    ({id}) => (peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id)) === null,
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
