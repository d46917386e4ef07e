/**
 * What an edit of the files means for the resources that are up. The engine follows these answers,
 * and `ha apply` tells them beforehand.
 */

import {familyOf} from '../../base/common/families.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {liveFields, thingsOf, type Thing} from '../../drivers/things.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {asText} from '../as-text.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';

/** A resource that is up. */
export interface Started {
  readonly resource: ResourceConfig;
  readonly things: readonly Thing[];
}

/** False for a task or a scheduled copy. It holds nothing, and always follows today's file. */
export function isHolding({resource, things}: Started): boolean {
  return things.length > 0 || !(resource.neutral || traitsOf(resource).isCopy === true);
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
  return thingsOf(resource, config).some(({id}) => things.some((one) => one.id === id));
}

/** The things of a resource that is up, which its service does not claim any more. */
export function givenUp(
  {things}: Started,
  written: readonly ResourceConfig[],
  config: ClusterConfig,
): readonly Thing[] {
  const enabled = written.filter(({disabled}) => !disabled);
  const own = new Set(enabled.flatMap((one) => thingsOf(one, config)).map(({id}) => id));
  return things.filter(({id}) => !own.has(id));
}

/** False for storage, because a stop would end the programs that still use it. */
export function stopsAlone({type}: ResourceConfig): boolean {
  return !['sync', 'volume', 'disk', 'fs'].includes(familyOf(type));
}

const indexes = new WeakMap<ClusterConfig, ReadonlyMap<string, ReadonlySet<ServiceName>>>();

/** The services that claim the thing on any of their nodes. */
export function claimants(config: ClusterConfig, {id}: Thing): readonly ServiceName[] {
  if (!indexes.has(config)) {
    const index = new Map<string, Set<ServiceName>>();
    for (const service of config.services) {
      for (const thing of thingsAnywhere(service, config)) {
        index.set(thing.id, (index.get(thing.id) ?? new Set()).add(service.name));
      }
    }
    indexes.set(config, index);
  }
  return [...(indexes.get(config)!.get(id) ?? [])];
}

export function thingsAnywhere(service: ServiceConfig, config: ClusterConfig): readonly Thing[] {
  return [service.resources, ...(service.variants?.values() ?? [])]
    .flat()
    .flatMap((one) => (one.disabled ? [] : thingsOf(one, config)));
}
