/** Whether a child has its parent. The nodes of both ask this, and so expect the same stops. */

import type {NodeName} from '../../base/common/ids.ts';
import type {Tie} from '../../config/service/order.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {passPeer} from '../../ownership/pass-peers.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isUpState, presentState, stateOn} from './relations.ts';

/** The state of the parent for a child on the node `on`. One that starts or stops is down. */
export function parentState(
  engine: Engine,
  tie: Tie,
  {on, reading}: {readonly on: NodeName; readonly reading: Reading},
): 'up' | 'down' | 'unknown' {
  const {name, flex} = tie.parent;
  const parent = engine.byName.get(name);
  if (parent === undefined) return 'unknown';
  const only = tie.kind === 'beside' ? on : tie.node;
  const nodes = only === null ? parent.config.nodes : [only];
  if (nodes.some((node) => isUpState(presentState(engine, name, node)))) return 'up';
  // With one owner, its word settles what other nodes leave open.
  const isChanging = (node: NodeName): boolean =>
    ['STARTING', 'STOPPING'].includes(presentState(engine, name, node)) &&
    lastOwner(engine, parent) === node;
  if (flex === undefined && parent.config.nodes.some(isChanging)) return 'down';
  return nodes.some((node) => mayBeUp(engine, parent, node, reading)) ? 'unknown' : 'down';
}

function mayBeUp(
  engine: Engine,
  parent: ServiceRuntime,
  node: NodeName,
  reading: Reading,
): boolean {
  const state = stateOn(engine, parent.config.name, node);
  const peer = engine.peers.get(node);
  if (peer === undefined || isAlive(peer)) return state === 'UNKNOWN' || state === 'STOP_FAILED';
  return !passPeer({engine, service: parent, peer, reading}).ok;
}
