/**
 * Decides whether this node is the only one left, so that its services may keep running when its
 * daemon exits (docs/reference/rules.md).
 *
 * Normally the daemon renews the node's lease, and a separate process, the guard, suspends or stops
 * the services when that lease expires. While all other nodes are off, nobody can take over. The
 * guard's lease watcher then postpones the deadlines in place of the daemon, for as long as it sees
 * no other node return on the stores.
 */

import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerRuntime} from '../state/peer.ts';
import {mediumOf, type Engine} from '../state/state.ts';
import {isExcludedAsDead} from './quorum.ts';
import {slotDoubt} from './slot-trust.ts';
import {inAnyGroup, inEveryGroup, storesOf} from '../lease/groups.ts';

/** Returns true if a majority of some group of stores works. */
export function hasStore(engine: Engine): boolean {
  return inAnyGroup(engine.config, ({id}) => mediumOf(engine, id).fault === null);
}

/**
 * Returns true if no other node shows a sign of life, and the lease watcher would notice a node
 * that returns. This result extends no deadline by itself, because only the lease watcher's own
 * reads do that.
 */
export function isAlone(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isSeenOff(engine, peer)) return false;
  if (mayAppearToHaveShortLease(engine)) return false;
  // Shortly after a stall of the daemon, a fault of a medium is ignored: an access that was in
  // progress during the stall has timed out, even if the medium works.
  return hasStore(engine) || engine.nowMs < engine.guard.stallGraceUntilMs;
}

/**
 * Returns true if a returning node might believe that this node has the short lease, which ends
 * within the heartbeat timeout. That node would take over without waiting for the long lease. Until
 * this daemon has written its slot (its heartbeat area on a store), the slot may still announce the
 * short lease of an earlier daemon.
 */
function mayAppearToHaveShortLease(engine: Engine): boolean {
  const {config} = engine;
  const isWritten = inEveryGroup(config, ({id}) => mediumOf(engine, id).writeMs !== null);
  return (hasShortLease(config) && !isWritten) || storeMayShowShortLease(engine);
}

/** Returns true if a store has not confirmed this node's request for the long lease. */
export function storeMayShowShortLease({
  config,
  grants,
}: Pick<Engine, 'config' | 'grants'>): boolean {
  return storesOf(config).some(({id}) => grants.isShortFor(id));
}

/**
 * Returns true if the peer has shut down (`left`), is powered off (`dead`) or is unreachable
 * (`silent`), and its slots on all stores can be trusted.
 */
function isSeenOff(engine: Engine, peer: PeerRuntime): boolean {
  const {config, peerView, nowMs} = engine;
  if (peer.state !== 'left' && peer.state !== 'dead' && peer.state !== 'silent') return false;
  return storesOf(config).every(
    ({id}) => (peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id)) === null,
  );
}

/**
 * Returns true if the services need no lease at all: an operator has confirmed that all other nodes
 * are dead, and no store works on which their return could be seen. The confirmations
 * then replace the lease, both for the guard and for the daemon.
 */
export function confirmationsReplaceLease(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isExcludedAsDead(engine, peer)) return false;
  return !hasStore(engine);
}
