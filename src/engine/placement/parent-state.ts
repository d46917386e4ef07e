/**
 * Determines whether a service's *parent*, a service that it depends on, is up. A `Tie` describes
 * one such dependency. The parent's node and the dependent service's node both use this code, so
 * they agree on which services must stop.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {Tie} from '../../config/service/order.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {checkPeerStopped} from '../../ownership/peers-stopped.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isUpState, stateIfReachable, stateOn} from './relations.ts';

/**
 * Returns the state of the parent as it matters to a dependent service on the node `on`. A parent
 * that is starting or stopping counts as down.
 */
export function parentState(
  engine: Engine,
  tie: Tie,
  {on, reading}: {readonly on: NodeName; readonly reading: TurnEvidence},
): 'up' | 'down' | 'unknown' {
  const {name, flex} = tie.parent;
  const parent = engine.byName.get(name);
  if (parent === undefined) return 'unknown';
  // Find the nodes on which the parent counts: the dependent's own node for a `hard_affinity` to a
  // clone (`beside`), the node in `NAME@NODE`, or else all of the parent's nodes.
  const only = tie.kind === 'beside' ? on : tie.node;
  const nodes = only === null ? parent.config.nodes : [only];
  if (nodes.some((node) => isUpState(stateIfReachable(engine, name, node)))) return 'up';
  // A service that is not a clone has a single owner. If that owner is starting or stopping it, the
  // service is down, even if its state on other nodes is unknown.
  const isChanging = (node: NodeName): boolean =>
    ['STARTING', 'STOPPING'].includes(stateIfReachable(engine, name, node)) &&
    lastOwner(engine, parent) === node;
  if (flex === undefined && parent.config.nodes.some(isChanging)) return 'down';
  return nodes.some((node) => mayBeUp(engine, parent, node, reading)) ? 'unknown' : 'down';
}

/** Returns true if the parent may be running on `node` although it is not reported as up there. */
function mayBeUp(
  engine: Engine,
  parent: ServiceRuntime,
  node: NodeName,
  reading: TurnEvidence,
): boolean {
  const state = stateOn(engine, parent.config.name, node);
  const peer = engine.peers.get(node);
  if (peer === undefined || isAlive(peer)) return state === 'UNKNOWN' || state === 'STOP_FAILED';
  // On an unreachable peer the parent may be up, unless the evidence (`reading`) passes the same
  // test that a takeover from that peer would require.
  return !checkPeerStopped({engine, service: parent, peer, reading}).ok;
}
