/** Finds the services that get a thing which another service still has up. */

import {hashName} from '../../base/common/hash.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import type {Thing} from '../../drivers/things.ts';
import type {ClusterConfig, ServiceConfig} from '../types.ts';
import {meet, namesOf, startedOf} from './as-started.ts';

/** A service that must wait for a thing. With the scope `node` it waits only where that is up. */
export interface Successor {
  readonly successor: ServiceName;
  readonly thing: Thing;
}

/**
 * A service that has claimed a thing beside its holder. With `rid`, that section has only named the
 * same program.
 */
export interface Sharer {
  readonly service: ServiceName;
  readonly rid?: ResourceId;
}

interface Claim {
  readonly service: ServiceConfig;
  readonly rid: ResourceId;
  readonly thing: Thing;
}

const indexes = new WeakMap<ClusterConfig, ReadonlyMap<string, readonly Claim[]>>();

function claimsNamed(config: ClusterConfig, names: readonly (string | undefined)[]): Claim[] {
  return names.flatMap((name) => indexFor(config).get(name ?? '') ?? []);
}

function indexFor(config: ClusterConfig): ReadonlyMap<string, readonly Claim[]> {
  if (!indexes.has(config)) indexes.set(config, indexOf(config));
  return indexes.get(config)!;
}

function indexOf(config: ClusterConfig): ReadonlyMap<string, readonly Claim[]> {
  const index = new Map<string, Claim[]>();
  for (const claim of config.services.flatMap((service) => claimsOf(service, config))) {
    const {within = [], program = []} = claim.thing;
    for (const name of [namesOf(claim.thing), within, program].flat()) {
      if (!index.get(name)?.push(claim)) index.set(name, [claim]);
    }
  }
  return index;
}

/** What the service claims on any of its nodes. */
function claimsOf(service: ServiceConfig, config: ClusterConfig): readonly Claim[] {
  const resources = [service.resources, ...(service.variants?.values() ?? [])].flat();
  const claims = startedOf(resources, config).flatMap(({resource: {rid}, things}) =>
    things.map((thing) => [`${rid} ${thing.id}`, {service, rid, thing}] as const),
  );
  return [...new Map(claims).values()];
}

const sharing = new WeakMap<ClusterConfig, ReadonlySet<ServiceName>>();

/** True if another service claims one of its things, other than a script or an agent. */
export function hasCommonClaim(config: ClusterConfig, name: ServiceName): boolean {
  if (!sharing.has(config)) {
    const names = [...indexFor(config).values()].flatMap((claims) => {
      const all = claims.flatMap(({service, thing}) => (thing.scope === 'service' ? [] : service));
      return all.some((one) => one !== all[0]) ? all.map((one) => one.name) : [];
    });
    sharing.set(config, new Set(names));
  }
  return sharing.get(config)!.has(name);
}

const digests = new WeakMap<ClusterConfig, number>();

/** Equal on nodes whose files give each thing to the same service, wherever these files are. */
export function assignmentDigest(config: ClusterConfig): number {
  if (!digests.has(config)) {
    const lines = config.services
      .flatMap((service) => claimsOf(service, config))
      .map(({service, thing}) => `${service.name} ${thing.id.replaceAll(/\/[^" ]*\.d\b/g, '')}`);
    digests.set(config, hashName([...new Set(lines)].sort().join('\n')));
  }
  return digests.get(config)!;
}

function claimants(config: ClusterConfig, thing: Thing): readonly ServiceConfig[] {
  const found = claimsNamed(config, [...namesOf(thing), thing.within]);
  return [...new Set(found.filter((one) => meet(one.thing, thing)).map(({service}) => service))];
}

/**
 * All who claim the thing or name its program in these files, its holder included. Services that
 * are refused a unit or a container while another has it do not share it.
 */
export function sharersOf(config: ClusterConfig, thing: Thing): readonly Sharer[] {
  const all = claimants(config, thing);
  const isOnce = thing.isOfNode === true && thing.scope === 'cluster';
  const isApart = (one: ServiceConfig): boolean =>
    all.every((other) => other === one || avoids(one, other) || avoids(other, one));
  return [
    ...all.filter((one) => !isOnce || isApart(one)).map(({name}) => ({service: name})),
    ...claimsNamed(config, [thing.program]).map(({service, rid}) => ({service: service.name, rid})),
  ];
}

function avoids(one: ServiceConfig, {name, nodes}: ServiceConfig): boolean {
  if (one.flex !== undefined || one.placement.hardAntiAffinity.includes(name)) return true;
  return !one.nodes.some((node) => nodes.includes(node));
}

interface Holding {
  readonly holder: Pick<ServiceConfig, 'name' | 'nodes'>;
  /** True if the section is gone. It may then have moved, and have been edited on the way. */
  readonly isRetired: boolean;
  readonly sharers: () => readonly Sharer[];
}

/**
 * The services to which `config` gives a thing that its holder claims no more. Sharers keep what
 * they rightly had: a script, a unit on another node, or the `/dev/sdb` of other machines.
 */
export function successorsOf(
  config: ClusterConfig,
  thing: Thing,
  holding: Holding,
): readonly Successor[] {
  const {holder, isRetired} = holding;
  const next = claimants(config, thing);
  if (next.some(({name}) => name === holder.name)) return [];
  const sharers = new Set(holding.sharers().map(({service, rid = ''}) => `${service} ${rid}`));
  const exact = next.flatMap(({name: successor, nodes}): readonly Successor[] => {
    if (!sharers.has(`${successor} `)) return [{successor, thing}];
    const isApart = thing.isUnique !== true && !nodes.some((node) => holder.nodes.includes(node));
    if (thing.scope === 'service' || thing.sharedAs !== undefined || isApart) return [];
    return [{successor, thing: thing.isOfNode === true ? {...thing, scope: 'node'} : thing}];
  });
  const kin = claimsNamed(config, [isRetired ? thing.program : undefined])
    .filter(({service, rid}) => !next.includes(service) && !sharers.has(`${service.name} ${rid}`))
    .map(({service}) => service.name)
    .filter((name) => name !== holder.name);
  return [...exact, ...[...new Set(kin)].map((successor) => ({successor, thing}))];
}

interface Change {
  readonly before: ClusterConfig;
  readonly after: ClusterConfig;
  /** The name that a service of `before` has in `after`. */
  readonly nameOf?: (name: ServiceName) => ServiceName;
}

/** For each resource of a service: who will wait for it after the change, if it is up. */
export function successorsAfter(
  was: ServiceConfig,
  now: ServiceConfig | undefined,
  {before, after, nameOf = (name) => name}: Change,
): readonly (Successor & {readonly rid: ResourceId})[] {
  const holder = {name: nameOf(was.name), nodes: was.nodes};
  return claimsOf(was, before).flatMap(({rid, thing}) => {
    const isRetired = now?.resources.some((one) => one.rid === rid && !one.disabled) !== true;
    const sharers = () =>
      sharersOf(before, thing).map((one) => ({...one, service: nameOf(one.service)}));
    return successorsOf(after, thing, {holder, isRetired, sharers}).map((one) => ({...one, rid}));
  });
}
