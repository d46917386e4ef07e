/**
 * What an edit of the files means for the resources that are up. The engine follows these answers,
 * and `ha apply` tells them beforehand.
 */

import {familyOf} from '../../base/common/families.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {liveFields, thingsOf, type Thing} from '../../drivers/things.ts';
import {asText} from '../as-text.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';

/** A resource that is up. */
export interface Started {
  readonly resource: ResourceConfig;
  readonly things: readonly Thing[];
}

/** Leaves out what holds nothing, as a task. That always follows today's file. */
export function startedOf(
  resources: readonly ResourceConfig[],
  config: ClusterConfig,
): readonly Started[] {
  return resources
    .filter(({disabled}) => !disabled)
    .map((resource) => ({resource, things: thingsOf(resource, config)}))
    .filter(({things}) => things.length > 0);
}

/** True if no section of its service stands for it any more. It only waits for its stop. */
export function isRetired({older}: ResourceConfig): boolean {
  return older === 'removed' || older === 'disabled';
}

/**
 * The definition by which a resource that is up is probed, repaired and stopped, if its service
 * now has the resources `written`. That is today's own object if nothing that matters differs.
 */
export function asStarted(
  started: Started,
  written: readonly ResourceConfig[],
  config: ClusterConfig,
): ResourceConfig {
  const {older, ...was} = started.resource;
  const today = written.find(({rid}) => rid === was.rid);
  if (today === undefined || today.disabled) {
    const isKept = written.some((one) => !one.disabled && overlap(started, one, config));
    return {...was, older: isKept ? 'changed' : today === undefined ? 'removed' : 'disabled'};
  }
  if (isSame(was, today)) return today;
  const ids = (things: readonly Thing[]): string => things.map(({id}) => id).join('\n');
  const isSameThing =
    was.type === today.type && ids(started.things) === ids(thingsOf(today, config));
  const now = isSameThing ? withLiveFields(was, today) : was;
  return isSame(now, today) ? today : {...now, older: older === 'renamed' ? older : 'changed'};
}

/** What was exclusive at its start stays so, because the next stop must end it. */
function withLiveFields(was: ResourceConfig, today: ResourceConfig): ResourceConfig {
  const live = new Set([...liveFields(was), ...liveFields(today)]);
  const fields = [
    ...Object.entries(was).filter(([field]) => !live.has(field)),
    ...Object.entries(today).filter(([field]) => live.has(field)),
  ];
  return {...Object.fromEntries(fields), standby: was.standby && today.standby} as ResourceConfig;
}

const places = {has: (key: string): boolean => /^places?$|Place$/.test(key)};

function isSame(one: ResourceConfig, other: ResourceConfig): boolean {
  const textOf = (resource: ResourceConfig): string =>
    asText(Object.fromEntries(Object.entries(resource).toSorted(byField)), places);
  return one === other || textOf(one) === textOf(other);
}

function byField([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number {
  return one < other ? -1 : 1;
}

/** True if the resource claims one of the things that `started` holds. */
export function overlap(
  {things}: Pick<Started, 'things'>,
  resource: ResourceConfig,
  config: ClusterConfig,
): boolean {
  return thingsOf(resource, config).some((other) => things.some((one) => meet(one, other)));
}

/** True if the two are one thing, under whichever names, or one contains the other. */
export function meet(one: Thing, other: Thing): boolean {
  const names = namesOf(other);
  const isPart = names.includes(one.within ?? '') || namesOf(one).includes(other.within ?? '');
  return isPart || namesOf(one).some((name) => names.includes(name));
}

function namesOf({id, aliases = []}: Thing): readonly string[] {
  return [id, ...aliases];
}

/** False for storage, because a stop would end the programs that still use it. */
export function stopsAlone({type}: ResourceConfig): boolean {
  return !['sync', 'volume', 'disk', 'fs'].includes(familyOf(type));
}

interface Claim {
  readonly service: ServiceConfig;
  readonly thing: Thing;
}

const indexes = new WeakMap<ClusterConfig, ReadonlyMap<string, readonly Claim[]>>();

/** The services that claim the thing on any of their nodes. */
export function claimants(config: ClusterConfig, thing: Thing): readonly ServiceConfig[] {
  if (!indexes.has(config)) indexes.set(config, indexOf(config));
  const found = [...namesOf(thing), thing.within ?? ''].flatMap(
    (name) => indexes.get(config)!.get(name) ?? [],
  );
  return [...new Set(found.filter((one) => meet(one.thing, thing)).map(({service}) => service))];
}

/** The claimants, without those that were refused a unit or a container while another had it. */
export function sharersIn(config: ClusterConfig, thing: Thing): readonly ServiceName[] {
  const all = claimants(config, thing);
  const isOnce = thing.isOfNode === true && thing.scope === 'cluster';
  const avoids = (one: ServiceConfig, {name, nodes}: ServiceConfig): boolean =>
    one.flex !== undefined ||
    one.placement.hardAntiAffinity.includes(name) ||
    !one.nodes.some((node) => nodes.includes(node));
  const isApart = (one: ServiceConfig): boolean =>
    all.every((other) => other === one || avoids(one, other) || avoids(other, one));
  return all.filter((one) => !isOnce || isApart(one)).map(({name}) => name);
}

function indexOf(config: ClusterConfig): ReadonlyMap<string, readonly Claim[]> {
  const index = new Map<string, Claim[]>();
  for (const service of config.services) {
    for (const thing of thingsAnywhere(service, config)) {
      for (const name of [...namesOf(thing), ...(thing.within ? [thing.within] : [])]) {
        if (!index.get(name)?.push({service, thing})) index.set(name, [{service, thing}]);
      }
    }
  }
  return index;
}

export function thingsAnywhere(service: ServiceConfig, config: ClusterConfig): readonly Thing[] {
  const resources = [service.resources, ...(service.variants?.values() ?? [])].flat();
  const things = startedOf(resources, config).flatMap((one) => one.things);
  return [...new Map(things.map((thing) => [thing.id, thing])).values()];
}

/** A service that must wait for a thing. With the scope `node` it waits only where that is up. */
export interface Heir {
  readonly heir: ServiceName;
  readonly thing: Thing;
}

/**
 * The services to which `config` gives a thing that `holder` has up, but claims no more. `sharers`
 * have claimed it beside the holder. They keep what they rightly had: a script, a unit on another
 * node, or the `/dev/sdb` of other machines.
 */
export function heirsOf(
  thing: Thing,
  holder: Pick<ServiceConfig, 'name' | 'nodes'>,
  {config, sharers}: {readonly config: ClusterConfig; readonly sharers: () => readonly string[]},
): readonly Heir[] {
  const next = claimants(config, thing);
  if (next.some(({name}) => name === holder.name)) return [];
  return next.flatMap(({name: heir, nodes}): readonly Heir[] => {
    if (!sharers().includes(heir)) return [{heir, thing}];
    const isApart = thing.isUnique !== true && !nodes.some((node) => holder.nodes.includes(node));
    if (thing.scope === 'service' || thing.sharedAs !== undefined || isApart) return [];
    return [{heir, thing: thing.isOfNode === true ? {...thing, scope: 'node'} : thing}];
  });
}
