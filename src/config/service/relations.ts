/**
 * The relations between services. References to other services are checked after all service files
 * have been read.
 */

import {digestText} from '../../base/common/hash.ts';
import {compareNames, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import type {Report} from '../findings/findings.ts';
import {didYouMean} from '../read/nearest.ts';
import {withoutOwnNode} from '../read/own-node.ts';
import {tiesToParents} from './order.ts';
import type {Place} from '../findings/place.ts';
import {
  type PlacementPolicy,
  type Placement,
  parentOf,
  plainPlacement,
  isPlain,
  placementLines,
  standbySuffix,
} from '../options/placement.ts';
import type {ServiceConfig} from '../types.ts';

/**
 * Maps each key of [DEFAULT] that names other services to its property in `Placement`. `children`
 * has no property: `children = b` in service a is stored as `parents = a` in service b.
 */
export const relationKeys = {
  parents: 'parents',
  soft_parents: 'softParents',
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
  const read = ({name}: ServiceConfig, key: RelationKey, ofStandby = false): readonly string[] => {
    const relation = written.get(name)?.relations[key];
    if (relation === undefined) return [];
    const words = relation.names.filter((text) => text.endsWith(standbySuffix) === ofStandby);
    return words
      .map((text) => text.replace(standbySuffix, ''))
      .filter((text) => {
        const fault =
          relationFault(withoutOwnNode(text), name, nodesOf) ??
          (ofStandby ? standbyFault(text, services, relation.names) : null);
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
    const entries = read(service, 'parents');
    const own = entries.map(withoutOwnNode);
    const affinity = read(service, 'hard_affinity');
    const beside = own.filter((name, at) => name !== entries[at] && !affinity.includes(name));
    const softParents = read(service, 'soft_parents').map(serviceName);
    const hardStandby = read(service, 'hard_affinity', true).map(serviceName);
    const softStandby = read(service, 'soft_affinity', true).map(serviceName);
    const parents = [...new Set([...own, ...(above.get(service.name) ?? [])])].sort(compareNames);
    const placement: Placement = {
      policy: written.get(service.name)?.policy ?? plainPlacement.policy,
      parents,
      ...(softParents.length > 0 && {softParents}),
      hardAffinity: [...affinity, ...beside].map(serviceName),
      hardAntiAffinity: read(service, 'hard_anti_affinity').map(serviceName),
      softAffinity: read(service, 'soft_affinity').map(serviceName),
      softAntiAffinity: read(service, 'soft_anti_affinity').map(serviceName),
      ...(hardStandby.length > 0 && {hardStandby}),
      ...(softStandby.length > 0 && {softStandby}),
    };
    if (isPlain(placement)) return service;
    const digest = digestText([service.digest, ...placementLines(placement)].join('\n'));
    return {...service, placement, digest};
  });
  reportCircles(placed, written, report);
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
    const others = service === own ? [] : [...nodesOf.keys()].filter((name) => name !== own);
    const hint = didYouMean(service, others, 'Correct the name, or remove it.');
    return {message, hint};
  }
  if (node === null || nodes.includes(node)) return null;
  const message = `names ${text}, but ${node} is not a node of the service ${service}`;
  return {message, hint: didYouMean(node, nodes, `Its nodes are: ${nodes.join(' ')}.`)};
}

function standbyFault(
  name: string,
  services: readonly ServiceConfig[],
  words: readonly string[],
): ReturnType<typeof relationFault> {
  const named = `names ${name}${standbySuffix}`;
  if (words.includes(name)) {
    return {message: `${named} and ${name}, which is the primary`, hint: 'Remove one of them.'};
  }
  const {resources} = services.find((one) => one.name === name)!;
  if (resources.some(({part}) => part !== undefined)) return null;
  const hint = `It needs type = postgresql or promotable = yes. Or else remove "${standbySuffix}".`;
  return {message: `${named}, but ${name} has no primary and standbys`, hint};
}

/** The service `from` starts only after `to`, because of `key`. */
interface Wait {
  readonly from: ServiceName;
  readonly to: ServiceName;
  readonly key: RelationKey;
}

const tieKeys = {hard: 'parents', soft: 'soft_parents', beside: 'hard_affinity'} as const;

/**
 * Reports services that wait for each other. A circle of nothing but `hard_affinity` between
 * failover services orders no stop, and earlier releases accept it.
 */
function reportCircles(
  services: readonly ServiceConfig[],
  written: ReadonlyMap<ServiceName, WrittenPlacement>,
  report: Report,
): void {
  const ordered = services
    .flatMap(({name}) => tiesToParents(services, name))
    .map(({child, parent, kind}): Wait => ({from: child.name, to: parent.name, key: tieKeys[kind]}))
    .toSorted((one, other) => compareNames(one.from, other.from));
  const beside = services.flatMap(({name, placement}) =>
    placement.hardAffinity.map((to): Wait => ({from: name, to, key: 'hard_affinity'})),
  );
  const waits = Map.groupBy([...ordered, ...beside], ({from}) => from);
  const told = new Set<ServiceName>();
  for (const first of ordered) {
    const circle = told.has(first.from) ? null : circleFrom(first, waits);
    if (circle === null) continue;
    for (const {from} of circle) told.add(from);
    const lines = circle.map((wait) => lineOf(wait, written));
    const keys = [...new Set(lines.map(({key}) => `"${key}"`))];
    const message =
      `these services wait for each other through the ${keys.length === 1 ? 'key' : 'keys'} ` +
      `${keys.join(' and ')}, so none of them can start: ` +
      [first.from, ...circle.map(({to}) => to)].join(' -> ');
    report('HA_CONF_CIRCULAR', lines[0]!.place, message, 'Remove one of these relations.');
  }
}

/** Where the relation is written: in the file of the child, or else as `children`. */
function lineOf(
  {from, to, key}: Wait,
  written: ReadonlyMap<ServiceName, WrittenPlacement>,
): {readonly key: RelationKey; readonly place: Place} {
  for (const one of [key, 'parents'] as const) {
    const own = written.get(from)?.relations[one];
    if (own?.names.some((text) => text.split('@')[0] === to) === true)
      return {key: one, place: own.place};
  }
  return {key: 'children', place: written.get(to)!.relations.children.place};
}

/** The shortest circle that begins with `first`. Null if there is none. */
function circleFrom(
  first: Wait,
  waits: ReadonlyMap<ServiceName, readonly Wait[]>,
): readonly Wait[] | null {
  const reachedBy = new Map([[first.to, first]]);
  for (const name of reachedBy.keys()) {
    for (const wait of waits.get(name) ?? [])
      if (!reachedBy.has(wait.to)) reachedBy.set(wait.to, wait);
  }
  const last = reachedBy.get(first.from);
  if (last === undefined) return null;
  const circle = [last];
  while (circle[0] !== first) circle.unshift(reachedBy.get(circle[0]!.from)!);
  return circle;
}
