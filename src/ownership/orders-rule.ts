/** What the orders of the cluster forbid: a start before they are known, and a takeover. */

import {isDown} from '../state/claims.ts';
import {isNodeFrozen} from '../state/order-record.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {hasOrdersOf} from '../state/standing.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {no, type Refusal} from './refusal.ts';

/** Refuses while a living node, of whichever service, has orders that are not merged here. */
export function unlearnedOrders({peers, standing}: Engine): Refusal | null {
  for (const peer of peers.values()) {
    if (!isAlive(peer) || hasOrdersOf(standing, peer.name)) continue;
    return no('peer-state-unknown', `${peer.name} has orders that this node has not received yet`);
  }
  return null;
}

/** True if the peer is frozen by an order, or has said so and its orders have not arrived. */
export function isFrozenPeer({standing}: Engine, {name, frozen}: PeerRuntime): boolean {
  return isNodeFrozen(standing.record, name) || (frozen && !hasOrdersOf(standing, name));
}

/** True if the service may run on a frozen peer, and no operator has ordered its start here. */
export function isFrozenThere(engine: Engine, peer: PeerRuntime, service: ServiceRuntime): boolean {
  if (!isFrozenPeer(engine, peer)) return false;
  const {ordered, holders, owner} = service;
  if (ordered.isExplicit) return false;
  const state = claimOf(service, peer)?.state;
  if (state !== undefined && state !== 'UNKNOWN') return !isDown(state) && state !== 'START_READY';
  return holders.last === null ? !owner : holders.last === peer.name;
}
