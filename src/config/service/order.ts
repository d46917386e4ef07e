/** The order between services, as it follows from their files, and how long it may delay them. */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {plansParallelMax} from '../../base/common/limits.ts';
import type {ServiceConfig} from '../types.ts';
import {parentOf} from '../options/placement.ts';

/** The child starts after the parent, and stops before it. */
export interface Tie {
  readonly parent: ServiceConfig;
  readonly child: ServiceConfig;
  /** `beside`: a `hard_affinity` to a clone, which means the instance on the node of the child. */
  readonly kind: 'hard' | 'soft' | 'beside';
  /** The node in `NAME@NODE`. */
  readonly node: NodeName | null;
}

/** How long a service waits for a relative to begin its start or its stop. */
export const beginWaitMs = 5_000;

interface Family {
  readonly above: ReadonlyMap<ServiceName, readonly Tie[]>;
  readonly below: ReadonlyMap<ServiceName, readonly Tie[]>;
  readonly waitsMs: Map<ServiceName, number>;
}

type Services = readonly ServiceConfig[];
const families = new WeakMap<Services, Family>();

function familyOf(services: Services): Family {
  const known = families.get(services);
  if (known !== undefined) return known;
  const byName = new Map(services.map((one) => [one.name, one]));
  const ties = services.flatMap((child) => {
    const {parents, softParents = [], hardAffinity} = child.placement;
    const tie =
      (kind: Tie['kind']) =>
      (text: string): readonly Tie[] => {
        const {service, node} = parentOf(text);
        const parent = byName.get(service);
        return parent === undefined ? [] : [{parent, child, kind, node}];
      };
    return [
      ...parents.flatMap(tie('hard')),
      ...softParents.flatMap(tie('soft')),
      ...hardAffinity.flatMap(tie('beside')).filter(({parent}) => parent.flex !== undefined),
    ];
  });
  const family = {
    above: Map.groupBy(ties, ({child}) => child.name),
    below: Map.groupBy(ties, ({parent}) => parent.name),
    waitsMs: new Map<ServiceName, number>(),
  };
  families.set(services, family);
  return family;
}

export function tiesToParents(services: Services, child: ServiceName): readonly Tie[] {
  return familyOf(services).above.get(child) ?? [];
}

export function tiesToChildren(services: Services, parent: ServiceName): readonly Tie[] {
  return familyOf(services).below.get(parent) ?? [];
}

/** The service, its parents, their parents, and so on. */
export function withAncestors(services: Services, service: ServiceConfig): Services {
  const found = new Set([service]);
  for (const {name} of found)
    for (const {parent} of tiesToParents(services, name)) found.add(parent);
  return [...found];
}

/** The longest time for which the stop of a service waits for its children, and they for theirs. */
export function childrenWaitMs(services: Services, parent: ServiceName): number {
  const {waitsMs} = familyOf(services);
  const known = waitsMs.get(parent);
  if (known !== undefined) return known;
  // A simulated cluster is not checked for circles.
  waitsMs.set(parent, 0);
  const children = tiesToChildren(services, parent).map(({child}) => child);
  const rounds = Math.ceil(children.length / plansParallelMax);
  const eachMs = children.map(
    ({name, resources}) =>
      beginWaitMs +
      childrenWaitMs(services, name) +
      rounds * resources.reduce((sum, {stopMs, probeMs}) => sum + stopMs + probeMs, 0),
  );
  const waitMs = Math.max(0, ...eachMs);
  waitsMs.set(parent, waitMs);
  return waitMs;
}

/** How much longer the stop of all services can take because of their order. */
export function longestChildrenWaitMs(services: Services): number {
  return Math.max(0, ...services.map(({name}) => childrenWaitMs(services, name)));
}

/** The time in which these services start one after the other, if all goes well. */
export function startsMs(services: Services): number {
  return services
    .flatMap(({resources}) => resources)
    .reduce((sum, {startMs, probeMs}) => sum + startMs + probeMs, beginWaitMs);
}
