/**
 * Chooses the preferred node for starting a service, from the data that the nodes exchange.
 *
 * Two nodes may briefly have different data and choose differently, so being chosen is not enough
 * to start the service. If several nodes are ready to start it, or if the chosen node does not
 * start it, the order in the key `nodes` decides. That order is the same on all nodes.
 *
 * The nodes are ranked first by how many soft constraints a start there would violate, and then by
 * the service's placement policy.
 */

import type {PlacementPolicy} from '../../config/options/placement.ts';
import {hashName, mix32} from '../../base/common/hash.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {NodeLoad} from '../../base/common/node-load.ts';

/** The input for ranking the nodes of one service. */
export interface PlacementQuestion {
  readonly policy: PlacementPolicy;
  readonly service: ServiceName;
  /** All nodes of the service, in the configured order. */
  readonly nodes: readonly NodeName[];
  /** The node that last started the service. Null if there is none. */
  readonly lastOwner: NodeName | null;
  /**
   * Maps each node that could start the service to the number of `soft_affinity` and
   * `soft_anti_affinity` conditions that a start on that node would violate.
   */
  readonly able: ReadonlyMap<NodeName, number>;
  /** The load of each node, as far as it is known. */
  readonly loads: ReadonlyMap<NodeName, NodeLoad>;
}

/**
 * Returns the nodes that could start the service, the best one first. The same input always gives
 * the same order.
 */
export function placementOrder(question: PlacementQuestion): readonly NodeName[] {
  const {nodes, able} = question;
  const rank = new Map(byPolicy(question).map((node, index) => [node, index]));
  return nodes
    .filter((node) => able.has(node))
    .toSorted(
      (left, right) => able.get(left)! - able.get(right)! || rank.get(left)! - rank.get(right)!,
    );
}

/** Returns all of the service's nodes in the order that its placement policy prefers. */
function byPolicy(question: PlacementQuestion): readonly NodeName[] {
  const {policy, service, nodes, lastOwner, loads} = question;
  switch (policy) {
    case 'nodes order':
      return nodes;
    case 'last start':
      return lastOwner === null || !nodes.includes(lastOwner)
        ? nodes
        : [lastOwner, ...nodes.filter((node) => node !== lastOwner)];
    case 'shift': {
      // Rotate the list by the service's instance number, so that `0.web` prefers the first node,
      // `1.web` the second, and so on.
      const by = nodes.length === 0 ? 0 : sliceOf(service) % nodes.length;
      return [...nodes.slice(by), ...nodes.slice(0, by)];
    }
    case 'spread':
      return lowestFirst(nodes, (node) => weight(service, node));
    case 'load avg':
      // `steps` is the load average, rounded down to steps of 0.5.
      return lowestFirst(nodes, (node) => loads.get(node)?.steps ?? unknownLast);
    case 'score':
      // A higher score means more free CPU time and memory, so the sign is reversed.
      return lowestFirst(nodes, (node) => -(loads.get(node)?.score ?? -unknownLast));
  }
}

/**
 * The sort key for a node with an unknown load. It is above any real load, so the node comes last.
 */
const unknownLast = 2 ** 32;

/**
 * Sorts the nodes by their value, the lowest first. Nodes with the same value keep the configured
 * order.
 */
function lowestFirst(
  nodes: readonly NodeName[],
  valueOf: (node: NodeName) => number,
): readonly NodeName[] {
  return nodes.toSorted((left, right) => valueOf(left) - valueOf(right));
}

/**
 * Returns the instance number of a service. In OpenSVC, the instances of a service are named
 * `0.web`, `1.web` and so on. A name without such a number gives 0.
 */
function sliceOf(service: ServiceName): number {
  return Number(/^(\d{1,9})\./.exec(service)?.[1] ?? '0');
}

/**
 * The sort key for the policy `spread`: a hash of the service name and the node name. It spreads
 * services over the nodes, and every node computes the same value.
 */
function weight(service: ServiceName, node: NodeName): number {
  return mix32(mix32(0, hashName(service)), hashName(node));
}
