/**
 * Handles a node that was removed from a service's `nodes`. The removed node stays at the end of
 * the list while it still runs the service or does not know of the change. This keeps other nodes
 * from starting a second instance, and lets operators see where the service runs. The removed node
 * does not start the service again.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {ranHere} from './machine.ts';
import {isAlive, isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';
import {activeStates} from '../../base/common/words.ts';

/**
 * Recomputes `config.nodes` of a service: the nodes in the configuration file (`listed`), followed
 * by removed nodes that may still run the service. Called before each decision about the service.
 */
export function keepFormerNodes(engine: Engine, service: ServiceRuntime): void {
  const {config, listed} = service;
  const {nodes} = engine.config;
  // There is nothing to do if the service lists all nodes of the cluster.
  if (config.nodes === listed && nodes.every((node) => listed.includes(node))) return;
  const holders = nodes.filter(
    (node) => !listed.includes(node) && mayStillRunOn(engine, service, node),
  );
  const wanted = holders.length === 0 ? listed : [...listed, ...holders];
  if (wanted.join() !== config.nodes.join()) service.config = {...config, nodes: wanted};
}

/**
 * Returns true if `node`, which the service no longer lists, may still run or start the service.
 */
function mayStillRunOn(engine: Engine, service: ServiceRuntime, node: NodeName): boolean {
  if (node === engine.node) {
    const {state} = service;
    return activeStates.includes(state) || (state === 'UNKNOWN' && ranHere(engine, service));
  }
  const peer = engine.peers.get(node);
  if (peer === undefined) return false;
  if (service.config.nodes.includes(node) && mayStartByOldConfig(engine, peer)) return true;
  const report = reportOf(service, peer);
  // The removed node has not reported this service to this daemon. Keep the node if the service
  // last ran there (`holders.last`, which is saved across restarts and changes when another node
  // runs the service). Drop it once it is reachable and has reported all its services (`complete`).
  if (report === undefined)
    return service.holders.last === node && !(isAlive(peer) && peer.complete);
  // A removed node stays in the service's node list while it hands the service over, because only
  // its heartbeats say which node is to receive the service.
  if (report.handTo !== 0 && isAlive(peer)) return true;
  // A peer that does not know the state may still run the service if it started it last (`owner`).
  return activeStates.includes(report.state) || (report.state === 'UNKNOWN' && report.owner);
}

/**
 * True if the peer's last heartbeat showed a different configuration. That configuration may still
 * allow the peer to start the service.
 */
function mayStartByOldConfig({config}: Engine, peer: PeerRuntime): boolean {
  const isKnown = peer.incarnation !== 0 && !peer.left && !isOff(peer);
  return isKnown && peer.configDigest !== config.digest;
}
