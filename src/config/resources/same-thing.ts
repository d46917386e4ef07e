/** Compares resources of different services: do they stand for the same thing on the host? */

import {baseDefaults} from '../declare/base.ts';
import type {ResourceConfig} from '../../drivers/types.ts';
import {traitsOf} from '../../drivers/traits.ts';

/** These say how a resource is handled, not what it is. */
const handling: ReadonlySet<string> = new Set([
  ...Object.keys(baseDefaults),
  'rid',
  'place',
  'startMs',
  'stopMs',
  'digestStopMs',
  'probeMs',
]);

/** Resources of a type that does not name its `thing` are the same if their own settings are. */
export function isSameThing(one: ResourceConfig, other: ResourceConfig): boolean {
  if (one.part !== other.part) return false;
  return one.type === other.type && one.encap === other.encap && thingOf(one) === thingOf(other);
}

function thingOf(resource: ResourceConfig): string {
  const own = Object.entries(resource).filter(([key]) => !handling.has(key));
  return traitsOf(resource).thing?.(resource) ?? JSON.stringify(own);
}
