/**
 * Determines whether a service may be running here while another node could take it over. Only such
 * a service has to be ended, by the watchdog or by the guard process, when this node's lease
 * expires.
 *
 * A freeze forbids a takeover, and so does `ha daemon stop --keep`, which leaves the services
 * running without a daemon. But each of them binds only the nodes that know of it. For example:
 * 1. An operator freezes `db`, which runs on node1. Its state becomes FROZEN_START.
 * 2. node1 announces that state in heartbeat number 41 (its `sequence`). node2 could still take
 *    over.
 * 3. node2 acknowledges heartbeat 41. From now on `db` may keep running without a lease.
 *
 * No acknowledgement is needed from a peer that an operator has confirmed as dead
 * (`isExcludedAsDead`).
 */

import type {ServiceState} from '../../base/common/words.ts';
import {hasReceivedStates} from '../../state/claims.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';

/** Returns true if resources of the service may be up, whether or not it is frozen. */
export function isLeftRunning({state}: ServiceRuntime): boolean {
  return state === 'FROZEN_START' || isActiveState(state);
}

/** Returns true if the service runs under a freeze of this node that the other nodes know of. */
export function isExemptFromLease(service: ServiceRuntime): boolean {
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
  if (state === 'FROZEN_START') return !isFreezeKnown(engine, service);
  if (isExemptFromLease(service)) return false;
  // A service in the state UNKNOWN counts as running only if a daemon has started it here since the
  // last boot.
  if (state === 'UNKNOWN') {
    return service.lastAction === 'started' && service.bootId === engine.bootId;
  }
  return isActiveState(state);
}

/**
 * True if the other nodes know that the service runs here and is frozen. They never take over such
 * a service.
 */
function isFreezeKnown(engine: Engine, service: ServiceRuntime): boolean {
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
