/**
 * Determines whether a service may be running here while another node could take it over. Only such
 * a service has to be ended, by the watchdog or by the guard process, when this node's lease
 * expires.
 *
 * An operator can forbid a takeover in three ways, each of which is tracked differently:
 * - A freeze of the *service* changes its state to FROZEN_START (`isServiceFreezeAcknowledged`).
 * - A freeze of this *node*, or of the whole cluster, leaves the state at STARTED. spared.ts sets
 *   the flag `lease.isSpared` once the other nodes know of it (`runsUnderKnownNodeFreeze`).
 * - `ha daemon stop --keep` leaves all services running without a daemon (`isKeepKnown`).
 *
 * Each of these binds only the nodes that know of it. For example:
 * 1. An operator freezes `db`, which runs on node1. Its state becomes FROZEN_START.
 * 2. node1 announces that state in heartbeat number 41 (its `sequence`). node2 could still take
 *    over.
 * 3. node2 acknowledges heartbeat 41. From now on `db` may keep running without a lease.
 *
 * No acknowledgement is needed from a peer that an operator has confirmed as dead
 * (`isExcludedAsDead`).
 */

import type {ServiceState} from '../../base/common/words.ts';
import {hasReceivedStates} from '../../state/reports.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {hasStores} from '../../lease/groups.ts';

/** Returns true if resources may be up, even under a freeze. The state UNKNOWN does not count. */
export function isActiveOrFrozenRunning({state}: ServiceRuntime): boolean {
  return state === 'FROZEN_START' || isActiveState(state);
}

/**
 * Returns true if the service runs under a freeze of this node or of the cluster that the other
 * nodes know of, so that it needs no lease. A freeze of only the service does not count.
 */
export function runsUnderKnownNodeFreeze(service: ServiceRuntime): boolean {
  return service.lease.isSpared && (service.state === 'STARTED' || service.state === 'UNKNOWN');
}

/**
 * Returns true if resources may be up in this state, not counting the frozen and unknown states.
 */
export function isActiveState(state: ServiceState): boolean {
  return (
    state === 'STARTING' || state === 'STARTED' || state === 'STOPPING' || state === 'STOP_FAILED'
  );
}

/**
 * Returns true if the service may be running here while other nodes could still take it over. A
 * frozen service no longer counts once they know of the freeze.
 */
export function mayRunAndBeTakenOver(engine: Engine, service: ServiceRuntime): boolean {
  const {state} = service;
  if (state === 'FROZEN_START') return !isServiceFreezeAcknowledged(engine, service);
  if (runsUnderKnownNodeFreeze(service)) return false;
  // A service in the state UNKNOWN counts as running only if a daemon has started it here since the
  // last boot.
  if (state === 'UNKNOWN') {
    return service.lastAction === 'started' && service.bootId === engine.bootId;
  }
  return isActiveState(state);
}

/**
 * For a service in the state FROZEN_START, returns true if its other nodes have acknowledged the
 * heartbeat that announced that state. They then never take the service over.
 */
function isServiceFreezeAcknowledged(engine: Engine, service: ServiceRuntime): boolean {
  return havePeersReceived(engine, service, service.announcement.sequence);
}

/** True if all other nodes of the service have received our heartbeat number `sequence`. */
export function havePeersReceived(
  engine: Engine,
  service: ServiceRuntime,
  sequence: number,
): boolean {
  const others = [...engine.peers.values()].filter(({name}) => service.config.nodes.includes(name));
  return others.every(
    (peer) => hasReceivedStates(engine, peer, sequence) || isExcludedAsDead(engine, peer),
  );
}

/**
 * For `ha daemon stop --keep`: true if every peer has shut down, or has acknowledged that our
 * services keep running without a daemon. The peers then do not take these services over.
 */
export function isKeepKnown(engine: Engine): boolean {
  const sequence = engine.keepSequence;
  return (
    sequence > 0 &&
    [...engine.peers.values()].every(
      (peer) => needsNoKeepNotice(engine, peer) || peer.ackSequence >= sequence,
    )
  );
}

/** Returns true if the peer need not be told that our services keep running without a daemon. */
export function needsNoKeepNotice(engine: Engine, peer: PeerRuntime): boolean {
  return peer.left || isExcludedAsDead(engine, peer);
}

/**
 * Returns true if the peer could take over on the strength of an expired lease unless it learns
 * that our services keep running. That includes a peer that has shut down, if there is a disk or a
 * witness, because the peer may return while this daemon is stopped.
 */
export function mustLearnOfKeep(engine: Engine, peer: PeerRuntime): boolean {
  return !isExcludedAsDead(engine, peer) && (!peer.left || hasStores(engine.config));
}

/** Returns the peers that must learn of `ha daemon stop --keep`, and have not acknowledged it. */
export function peersUnawareOfKeep(engine: Engine): readonly PeerRuntime[] {
  return [...engine.peers.values()].filter(
    (peer) => mustLearnOfKeep(engine, peer) && peer.ackSequence < engine.keepSequence,
  );
}
