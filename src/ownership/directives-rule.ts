/**
 * Applies the cluster-wide directives to starts and takeovers. A directive is an operator's
 * instruction that all nodes store, such as a freeze (maintenance mode), a stop or a drain. A node
 * must not start a service before it has received all directives, and must not take a service over
 * from a frozen node.
 *
 * `engine.standing` holds this node's record of the directives, and how much of each peer's record
 * it has received.
 */

import {isDown} from '../state/reports.ts';
import {isNodeFrozen} from '../state/directive-record.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {hasDirectivesOf} from '../state/standing.ts';
import {reportOf, type Engine} from '../state/state.ts';
import {no, type Refusal} from './refusal.ts';

/**
 * Refuses a start while any reachable node has directives that this node has not received yet. That
 * includes nodes that cannot run the service.
 */
export function refuseIfDirectivesMissing({peers, standing}: Engine): Refusal | null {
  for (const peer of peers.values()) {
    if (!isAlive(peer) || hasDirectivesOf(standing, peer.name)) continue;
    return no(
      'peer-state-unknown',
      `${peer.name} has operator commands that this node has not received yet`,
    );
  }
  return null;
}

/**
 * Returns true if a directive freezes the peer, or if the peer reports that it is frozen and its
 * directives have not arrived yet.
 */
export function isFrozenPeer({standing}: Engine, {name, frozen}: PeerRuntime): boolean {
  return isNodeFrozen(standing.record, name) || (frozen && !hasDirectivesOf(standing, name));
}

/**
 * Returns true if the peer is frozen and the service may be running there, which forbids a
 * takeover. Returns false if an operator has explicitly requested the service's start on this node.
 */
export function isFrozenThere(engine: Engine, peer: PeerRuntime, service: ServiceRuntime): boolean {
  if (!isFrozenPeer(engine, peer)) return false;
  const {pendingStart, holders, owner} = service;
  if (pendingStart.isExplicit) return false;
  const state = reportOf(service, peer)?.state;
  if (state !== undefined && state !== 'UNKNOWN') return !isDown(state) && state !== 'START_READY';
  // The peer has reported no usable state. Assume that the service runs there if that peer was the
  // last to report it as running (`holders.last`), or if no peer has and this node is not the one
  // that started it last (`owner`).
  return holders.last === null ? !owner : holders.last === peer.name;
}
