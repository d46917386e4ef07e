/**
 * What a resource claims: the things that it holds while it is up. Ownership is of these things,
 * whichever service and section name them today.
 */

import {asText} from '../config/as-text.ts';
import {baseDefaults} from '../config/declare/base.ts';
import type {ClusterConfig} from '../config/types.ts';
import {traitsOf} from './traits.ts';
import type {ResourceConfig} from './types.ts';

export interface Thing {
  /** Equal for the same thing, under whichever name. It is saved, so its form must stay. */
  readonly id: string;
  /** For people: "the address 10.0.0.5". */
  readonly text: string;
  /**
   * - `cluster`: it has one owner in the cluster.
   * - `node`: it has one owner on each node, as a port.
   * - `service`: several services may name it, as a script that tells them apart by name. It has
   *   one owner only when it passes from one service to another.
   */
  readonly scope: 'cluster' | 'node' | 'service';
}

/** The fields that say how a resource is handled, and not what it is. */
const handling: readonly string[] = [
  ...Object.keys(baseDefaults).filter((field) => field !== 'encap' && field !== 'standby'),
  'rid',
  'place',
  'startMs',
  'stopMs',
  'digestStopMs',
  'probeMs',
  'readyCommand',
  'leftovers',
  'promoteRw',
];

export function thingsOf(resource: ResourceConfig, _config: ClusterConfig): readonly Thing[] {
  const {thing, startCommand, isCopy} = traitsOf(resource);
  if (isCopy === true || resource.neutral) return [];
  const text = thing?.(resource);
  if (text !== undefined) return [{id: `${resource.type} ${text}`, text, scope: 'cluster'}];
  const command = 'start' in resource ? resource.start : startCommand?.(resource);
  const own = Array.isArray(command) ? command.join(' ') : asText(resource, new Set(handling));
  return [{id: `${resource.type} ${own}`, text: own, scope: 'service'}];
}

/**
 * The fields whose change takes effect while the resource is up. All others say how it is found and
 * stopped, so they stay as they were at its start.
 */
export function liveFields(resource: ResourceConfig): readonly string[] {
  const isLive = traitsOf(resource).isCopy === true || resource.neutral;
  return isLive ? Object.keys(resource) : [...handling, 'check', 'checkScript', 'retcodes'];
}
