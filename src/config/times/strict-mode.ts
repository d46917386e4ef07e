/**
 * Answers which failures stop the writes of a database with `synchronous_strict`. Such a database
 * confirms a commit only while two of its nodes are up: the primary and one standby.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {ResourceConfig, ServiceConfig} from '../types.ts';
import {mainNodes} from './sites.ts';
import {standbyRulesOf} from './standbys.ts';

/** Returns the resource that puts the service into strict mode, if there is one. */
export function strictResource({resources}: ServiceConfig): ResourceConfig | undefined {
  return resources.find((one) => !one.disabled && traitsOf(one).isStrict?.(one) === true);
}

/**
 * Returns the nodes of which two must be up for the service to commit at its main site. The list is
 * empty if the service is not in strict mode.
 */
export function strictNodesOf(service: ServiceConfig): readonly NodeName[] {
  const resource = strictResource(service);
  if (resource === undefined) return [];
  const {readReplicas} = standbyRulesOf(service);
  const staysOnSite = traitsOf(resource).staysOnSite?.(resource) === true;
  return (staysOnSite ? mainNodes(service) : service.nodes).filter(
    (node) => !readReplicas.includes(node),
  );
}

/** Returns true if clients cannot write while either of the service's two nodes is down. */
export const isStrictPair = (service: ServiceConfig): boolean =>
  strictNodesOf(service).length === 2;

/** Returns true if the service can commit now, but could not without `node`. `up` includes it. */
export function commitsNeedNode(
  strictNodes: readonly NodeName[],
  up: readonly NodeName[],
  node: NodeName,
): boolean {
  const available = strictNodes.filter((one) => up.includes(one));
  return available.length === 2 && available.includes(node);
}

/** Describes the consequence of `commitsNeedNode`. */
export const noWritesText = (service: string, node: string): string =>
  `${service} has synchronous_strict, so its clients cannot write while ${node} is down`;
