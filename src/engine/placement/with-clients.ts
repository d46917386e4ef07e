/** When a node is chosen for a service, prefers the nodes that clients can reach. */

import type {NodeName} from '../../base/common/ids.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reachOn} from './client-reach.ts';
import {whyParentForbidsNode, whyAffinityForbids} from './relations.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Narrows `able`, the nodes that could start the service, to those that clients may be able to
 * reach. The list is left unchanged unless it has a node that clients are known to reach and that
 * the hard constraints allow.
 */
export function withClients(
  engine: Engine,
  service: ServiceRuntime,
  able: readonly NodeName[],
): readonly NodeName[] {
  const {placement} = service.config;
  const reachByNode = new Map(able.map((node) => [node, reachOn(engine, service, node)]));
  const isReached = (node: NodeName): boolean =>
    reachByNode.get(node) === 'reachable' &&
    whyParentForbidsNode(placement, node) === null &&
    whyAffinityForbids(engine, service.config, node) === null;
  if (!able.some(isReached)) return able;
  return able.filter(
    (node) => reachByNode.get(node) === 'reachable' || reachByNode.get(node) === 'unknown',
  );
}

/**
 * Sorts the nodes so that those that clients cannot reach come last. The others keep their order.
 */
export function clientsFirst(
  engine: Engine,
  service: ServiceRuntime,
  nodes: readonly NodeName[],
): readonly NodeName[] {
  const unreachableRank = (node: NodeName): number =>
    Number(reachOn(engine, service, node) === 'unreachable');
  return nodes.toSorted((one, other) => unreachableRank(one) - unreachableRank(other));
}
