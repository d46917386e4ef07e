/** `topology = flex`: a service that runs on several nodes at once, a clone (docs/clones.md). */

import type {Report} from '../findings/findings.ts';
import {key} from '../read/key.ts';
import type {Section} from '../section/section.ts';

/** Numbers of instances. `min <= target <= max`, and none is above the number of nodes. */
export interface Flex {
  readonly min: number;
  readonly max: number;
  readonly target: number;
}

const count = {range: [0, 1_000], agree: true} as const;

export const flexKeys = {
  topology: key.choice(
    'With `failover`, the service runs on one node at a time. With `flex`, it runs on ' +
      'several nodes as a [clone](clones.md).',
    {choices: ['failover', 'flex'], default: 'failover', agree: true},
  ),
  flex_min: key.integer(
    'The minimum number of instances. An alarm is raised if fewer are running, and a drain ' +
      'leaves at least this many running.',
    {
      ...count,
      default: 1,
    },
  ),
  flex_target: key.integer(
    'The number of instances that the cluster keeps running. Use `{#nodes}` for one instance ' +
      'on each node.',
    {
      ...count,
      otherwise: '`flex_min`',
    },
  ),
  flex_max: key.integer(
    'The maximum number of instances, which no start may exceed. 0 means that there is no ' +
      'limit.',
    {
      ...count,
      otherwise: 'the number of nodes',
    },
  ),
} as const;

/** True for a clone that may run on all its nodes at once. Its starts need no proof. */
export function isUncapped(service: {
  readonly flex?: Flex;
  readonly nodes: readonly string[];
}): boolean {
  return service.flex !== undefined && service.flex.max >= service.nodes.length;
}

/** Returns `{}` unless the service is a clone. */
export function readFlex(
  values: Section<typeof flexKeys>,
  nodeCount: number,
  report: Report,
): {readonly flex?: Flex} {
  if (values.get('topology') !== 'flex') return {};
  // As in OpenSVC. An error here would forbid the removal of a node.
  const within = (name: Exclude<keyof typeof flexKeys, 'topology'>): number | null => {
    const value = values.get(name);
    if (value === null || value <= nodeCount) return value;
    const message = `${name} = ${value} counts as ${nodeCount}, the number of nodes`;
    report('HA_CONF_VALUE_REPLACED', values.placeOf(name), message, 'Lower it, or add nodes.');
    return nodeCount;
  };
  const min = within('flex_min')!;
  const target = within('flex_target') ?? min;
  const max = within('flex_max') || nodeCount;
  if (target < min || target > max) {
    const range = `between flex_min (${min}) and flex_max (${max})`;
    const message = `flex_target (${target}) must be ${range}`;
    const place = values.placeOf(values.has('flex_target') ? 'flex_target' : 'flex_max');
    report(
      'HA_CONF_BAD_VALUE',
      place,
      message,
      target < min ? `Write flex_min = ${target}.` : 'Raise flex_max.',
    );
  }
  return {flex: {min, max, target}};
}
