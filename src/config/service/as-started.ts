/**
 * What an edit of the files means for the resources that are up. The engine follows these answers,
 * and `ha apply` tells them beforehand.
 */

import {familyOf} from '../../base/common/families.ts';
import {liveFields, thingsOf, type Thing} from '../../drivers/things.ts';
import {asText} from '../as-text.ts';
import type {ClusterConfig, ResourceConfig} from '../types.ts';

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
  // Release 0.4 has saved no device for a read-only mount. Its first thing names that too.
  const ids = (things: readonly Thing[]): string =>
    things.flatMap(({id, sharedAs}) => (sharedAs === 'read-only' ? [] : id)).join('\n');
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

/** True if the resource runs the same program, whatever its arguments are. */
export function isKin({things}: Pick<Started, 'things'>, resource: ResourceConfig): boolean {
  const programs = thingsOf(resource, {}).flatMap(({program}) => program ?? []);
  return things.some(({program = ''}) => programs.includes(program));
}

/** True if a section that is not up must wait for the end of what its own service has started. */
export function waitsFor(older: Started, resource: ResourceConfig, config: ClusterConfig): boolean {
  return overlap(older, resource, config) || (isRetired(older.resource) && isKin(older, resource));
}

/** True if the two are one thing, under whichever names, or one contains the other. */
export function meet(one: Thing, other: Thing): boolean {
  const names = namesOf(other);
  const isPart = names.includes(one.within ?? '') || namesOf(one).includes(other.within ?? '');
  return isPart || namesOf(one).some((name) => names.includes(name));
}

export function namesOf({id, aliases = []}: Thing): readonly string[] {
  return [id, ...aliases];
}

/** False for storage, because a stop would end the programs that still use it. */
export function stopsAlone({type}: ResourceConfig): boolean {
  return !['sync', 'volume', 'disk', 'fs'].includes(familyOf(type));
}
