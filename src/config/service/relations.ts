/**
 * The relations between services. References to other services are checked after all service files
 * have been read.
 */

import {digestText} from '../../base/common/hash.ts';
import {compareNames, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import type {Report} from '../findings/findings.ts';
import {didYouMean} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import {
  type PlacementPolicy,
  type Placement,
  parentOf,
  plainPlacement,
  isPlain,
  placementLines,
} from './placement.ts';
import type {ServiceConfig} from '../types.ts';

/**
 * Maps each key of [DEFAULT] that names other services to its property in `Placement`. `children`
 * has no property: `children = b` in service a is stored as `parents = a` in service b.
 */
export const relationKeys = {
  parents: 'parents',
  children: null,
  hard_affinity: 'hardAffinity',
  hard_anti_affinity: 'hardAntiAffinity',
  soft_affinity: 'softAffinity',
  soft_anti_affinity: 'softAntiAffinity',
} as const;

export type RelationKey = keyof typeof relationKeys;

/** A service's placement settings as written in its file. The service names are not checked yet. */
export interface WrittenPlacement {
  readonly policy: PlacementPolicy;
  readonly relations: Readonly<
    Record<RelationKey, {readonly names: readonly string[]; readonly place: Place}>
  >;
}

/**
 * Checks and sets the relations of all services. Reports unknown names, and services that wait for
 * each other.
 */
export function placeServices(
  services: readonly ServiceConfig[],
  written: ReadonlyMap<ServiceName, WrittenPlacement>,
  report: Report,
): readonly ServiceConfig[] {
  const nodesOf = new Map<string, readonly NodeName[]>(
    services.map(({name, nodes}) => [name, nodes]),
  );
  const read = ({name}: ServiceConfig, key: RelationKey): readonly string[] => {
    const relation = written.get(name)?.relations[key];
    if (relation === undefined) return [];
    return relation.names.filter((text) => {
      const fault = relationFault(text, name, nodesOf);
      if (fault === null) return true;
      report('HA_CONF_BAD_VALUE', relation.place, `${key} ${fault.message}`, fault.hint);
      return false;
    });
  };
  const above = new Map<string, ServiceName[]>();
  for (const service of services) {
    for (const child of read(service, 'children')) {
      const parents = above.get(child) ?? [];
      above.set(child, [...parents, service.name]);
    }
  }
  const placed = services.map((service) => {
    const own = read(service, 'parents');
    const parents = [...new Set([...own, ...(above.get(service.name) ?? [])])].sort(compareNames);
    const placement: Placement = {
      policy: written.get(service.name)?.policy ?? plainPlacement.policy,
      parents,
      hardAffinity: read(service, 'hard_affinity').map(serviceName),
      hardAntiAffinity: read(service, 'hard_anti_affinity').map(serviceName),
      softAffinity: read(service, 'soft_affinity').map(serviceName),
      softAntiAffinity: read(service, 'soft_anti_affinity').map(serviceName),
    };
    if (isPlain(placement)) return service;
    const digest = digestText([service.digest, ...placementLines(placement)].join('\n'));
    return {...service, placement, digest};
  });
  reportCircles(placed, report);
  return placed;
}

/**
 * Checks a reference to another service, such as `db` or `db@node1`. `own` is the service whose
 * file contains the reference. Returns the error, or null if the reference is valid.
 */
function relationFault(
  text: string,
  own: ServiceName,
  nodesOf: ReadonlyMap<string, readonly NodeName[]>,
): {readonly message: string; readonly hint: string} | null {
  const {service, node} = parentOf(text);
  const nodes = nodesOf.get(service);
  if (service === own || nodes === undefined) {
    const message =
      service === own
        ? `must not name the service ${own} itself`
        : `names the service ${service}, which does not exist`;
    const others = [...nodesOf.keys()].filter((name) => name !== own);
    const hint = didYouMean(service, others, 'Correct the name, or remove it.');
    return {message, hint};
  }
  if (node === null || nodes.includes(node)) return null;
  const message = `names ${text}, but ${node} is not a node of the service ${service}`;
  return {message, hint: didYouMean(node, nodes, `Its nodes are: ${nodes.join(' ')}.`)};
}

/** Reports services that wait for each other, because they would never start. */
function reportCircles(services: readonly ServiceConfig[], report: Report): void {
  const byName = new Map(services.map((one) => [one.name, one]));
  for (const service of services) {
    const chain = circleFrom(service, byName);
    if (chain === null || chain.toSorted(compareNames)[0] !== service.name) continue;
    const message =
      'these services wait for each other through the key "parents", so none of them can start: ' +
      [...chain, service.name].join(' -> ');
    report('HA_CONF_CIRCULAR', service.place, message, 'Remove one of these parents.');
  }
}

/**
 * If the service waits for itself through its parents, returns this chain of services. Otherwise
 * returns null.
 */
function circleFrom(
  start: ServiceConfig,
  byName: ReadonlyMap<ServiceName, ServiceConfig>,
): readonly ServiceName[] | null {
  const seen = new Set<ServiceName>();
  const ways: (readonly ServiceName[])[] = [[start.name]];
  for (let way = ways.shift(); way !== undefined; way = ways.shift()) {
    const parents = byName.get(way.at(-1)!)?.placement.parents ?? [];
    for (const parent of parents.map((text) => parentOf(text).service)) {
      if (parent === start.name) return way;
      if (seen.has(parent)) continue;
      seen.add(parent);
      ways.push([...way, parent]);
    }
  }
  return null;
}
