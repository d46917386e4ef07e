/**
 * Tracks the load that each node reports. A placement policy can use it to choose which node starts
 * a service that is down. A running service is never moved because of load.
 */

import type {PlacementPolicy} from '../../config/service/placement.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {averageOf} from '../../base/common/node-load.ts';
import type {NodeLoad} from '../../base/common/node-load.ts';
import type {Engine} from '../../state/state.ts';

export function loadsOf(engine: Engine): ReadonlyMap<NodeName, NodeLoad> {
  const loads = new Map<NodeName, NodeLoad>();
  if (engine.load !== null) loads.set(engine.node, engine.load);
  for (const {name, load} of engine.peers.values()) if (load !== null) loads.set(name, load);
  return loads;
}

/** Formats a node's name, with its load or score if the placement policy uses that value. */
export function rankedName(engine: Engine, policy: PlacementPolicy, node: NodeName): string {
  if (policy !== 'load avg' && policy !== 'score') return node;
  const load = loadsOf(engine).get(node);
  if (load === undefined) return `${node} (not reported)`;
  return `${node} (${policy === 'score' ? load.score : averageOf(load)})`;
}
