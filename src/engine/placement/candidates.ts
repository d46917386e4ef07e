/**
 * Decides which nodes could start a service, and which of them comes first. Nodes that clients can
 * reach are preferred, and then those that are best prepared. Among these, the node that last
 * started the service comes first, and the others follow in the order of `nodes`. All nodes with
 * the same information get the same result.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {acceptsNoServices, isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {bestPreparedNodes} from './ready-nodes.ts';
import {withClients} from './with-clients.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isUnnamedStandby} from '../replication/status.ts';

/**
 * Returns true if the peer could start the service automatically. A node at the disaster recovery
 * site counts only once it has announced a start, because it never starts a service on its own. So
 * does a standby that is not the named one.
 */
export function isCandidate(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  const isReady = reportOf(service, peer)?.state === 'START_READY';
  const standsBack =
    isDisasterNode(service.config, peer.name) || isUnnamedStandby(service, peer.name);
  return (isReady || !standsBack) && isAble(engine, service, peer);
}

/**
 * True if the peer could start the service when an operator asks, even if it would not start it
 * automatically. The peer must be alive, and must not be frozen, drained, shutting down or busy.
 */
export function isAble(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  // `proven` means that heartbeats pass in both directions.
  if (!isAlive(peer) || !peer.proven) return false;
  // An `unfit` peer cannot start any service now, for example because it cannot save its state.
  if (acceptsNoServices(peer) || peer.unfit) return false;
  const report = reportOf(service, peer);
  // A peer can start the service if it reports the state STOPPED and has not set the flag `unable`.
  // It also can if it reports START_READY. In that state the flag is ignored, because the peer has
  // just verified that it can start the service.
  const able = report?.state === 'START_READY' || (report?.state === 'STOPPED' && !report.unable);
  // A `handTo` other than 0 means that the peer is handing the service over to another node.
  return able && report.handTo === 0;
}

/**
 * Returns the first peer that precedes this node in `nodes`, could start the service, and satisfies
 * `passes`. Null if there is none.
 */
export function firstByOrder(
  engine: Engine,
  service: ServiceRuntime,
  passes: (peer: PeerRuntime) => boolean,
): PeerRuntime | null {
  for (const node of service.config.nodes) {
    if (node === engine.node) return null;
    const peer = engine.peers.get(node);
    if (peer !== undefined && isCandidate(engine, service, peer) && passes(peer)) return peer;
  }
  return null;
}

/**
 * Returns the peer that should start the service instead of this node. Returns null if this node
 * itself comes first, or if no node can start the service.
 */
export function betterPlaced(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  const owner = lastOwner(engine, service);
  const {nodes} = service.config;
  // The node that last started the service has priority, so it is put at the head of the list.
  const able = (owner === null ? nodes : [owner, ...nodes]).filter((node) => {
    const peer = engine.peers.get(node);
    return peer === undefined ? node === engine.node : isCandidate(engine, service, peer);
  });
  // Prefer the nodes that clients can reach, and among them those that are best prepared.
  const [first] = bestPreparedNodes(engine, service, withClients(engine, service, able));
  return first === undefined ? null : (engine.peers.get(first) ?? null);
}
