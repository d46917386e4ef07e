/**
 * The main site and the disaster site of a service.
 *
 * Nodes at the disaster site receive replicas, but start the service only on an operator's order.
 *
 * Note that `nodes` has two meanings. In a service file, the key `nodes` lists only the main site,
 * and `drpnodes` lists the disaster site. In the parsed configuration, the field `nodes` lists both
 * sites, the main site first.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {ServiceConfig} from '../types.ts';

type Sites = Pick<ServiceConfig, 'nodes' | 'drpnodes'>;

export function isDisasterNode({drpnodes}: Pick<Sites, 'drpnodes'>, node: NodeName): boolean {
  return drpnodes.includes(node);
}

/** True if exactly one of the two nodes belongs to the disaster site. */
export function isAcross(
  service: Pick<Sites, 'drpnodes'>,
  one: NodeName,
  other: NodeName,
): boolean {
  return isDisasterNode(service, one) !== isDisasterNode(service, other);
}

/** The nodes that start the service automatically. */
export function mainNodes({nodes, drpnodes}: Sites): readonly NodeName[] {
  return drpnodes.length === 0 ? nodes : nodes.filter((node) => !drpnodes.includes(node));
}

/** Returns the nodes at the same site as `node`. */
export function siteNodes({nodes, drpnodes}: Sites, node: NodeName): readonly NodeName[] {
  if (drpnodes.length === 0) return nodes;
  const isThere = drpnodes.includes(node);
  return nodes.filter((one) => drpnodes.includes(one) === isThere);
}
