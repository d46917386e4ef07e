/** Keys that every resource section accepts, besides those of its type. */

import {ownOnly, type KeyTable} from '../read/key-spec.ts';
import {actionKeysOf, plainActions} from './action-keys.ts';
import {dayMs} from '../read/spans.ts';
import {key} from '../read/key.ts';
import {repairKeys} from './repair-keys.ts';
import {urlKeys} from './url-keys.ts';

const own = {scoped: true, ownOnly: true} as const;
const time = {...own, range: ['100ms', '1d'], isRaised: true} as const;
const actionTime = {...time, otherwise: '`timeout`, otherwise the value in `[DEFAULT]`'} as const;
const off = {...own, default: false} as const;

/** Common keys that have an effect in this version. */
const usedKeys = {
  timeout: key.duration(
    "The default for this resource's `start_timeout` and `stop_timeout`.",
    time,
  ),
  start_timeout: key.duration('The [timeout](#timeouts) for starting the resource.', actionTime),
  stop_timeout: key.duration('The timeout for stopping the resource.', actionTime),
  check_timeout: key.duration(
    'The timeout of a health check. The result of a check that times out is unknown, unless ' +
      '`timeout_fails` makes it a failure.',
    {
      ...time,
      range: ['100ms', '1h'],
      otherwise: '`[DEFAULT]`',
    },
  ),
  ...urlKeys,
  ...ownOnly(repairKeys),
  settle_timeout: key.duration(
    'How long the resource may take to come up or go down after its start or stop command ' +
      'has exited.',
    {...own, range: ['100ms', '1d'], otherwise: '`[DEFAULT]`'},
  ),
  optional: key.boolean(
    'With `yes`, a failure of this resource does not cause the service to fail.',
    {default: false, scoped: true},
  ),
  disable: key.boolean(
    'With `yes`, the resource is neither started nor checked. If it is up when you disable ' +
      'it, the next stop still stops it.',
    off,
  ),
  tags: key.tags(
    'Tags by which `--tags` selects resources. Some tags have a special meaning: a resource ' +
      'with `noaction` is never started or stopped, one with `nostatus` is not checked, and ' +
      '`encap` works like the key of that name. The tag `zone` is rejected.',
    {scoped: true},
  ),
  subset: key.name(
    'The subset of its family to which the resource belongs. Resources without a subset ' +
      'start first, followed by the subsets in the order of their names.',
    {scoped: true},
  ),
  monitor: key.boolean(
    'If any resource has `monitor = yes`, the resources without it no longer trigger ' +
      '`monitor_action`, unless they set `on_fail` themselves. This key is unrelated to the ' +
      'interval `monitor` in `[DEFAULT]`.',
    off,
  ),
  restart: key.integer(
    'How many times the resource is restarted on the same node after a failure, before ' +
      'the service moves. This overrides `restarts` in `[DEFAULT]`.',
    {
      ...own,
      range: [0, 100],
      booleanIsZero: true,
      otherwise: '`[DEFAULT]`',
    },
  ),
  encap: key.inside(
    "With `yes`, the resource runs [inside the service's container](#inside-a-container). " +
      'You can also name the container, such as `container#1`.',
    {...own, otherwise: 'yes with the tag `encap`'},
  ),
  standby: key.boolean(
    'With `yes`, this is a ' +
      '[standby resource](#standby-resources), which runs on every node, even ' +
      'where the service is stopped.',
    {otherwise: '`always_on`', scoped: true},
  ),
  always_on: key.names(
    'An older form of `standby`. The value is a list of node names, or the word `nodes`.',
    {emptyIsMissing: true},
  ),
  restart_delay: key.duration('The minimum time between two restarts of the resource.', {
    range: [0, '1h'],
    default: 0,
    scoped: true,
  }),
};

const note = {scoped: true, fate: 'unused'} as const;
const ownNote = {...note, ownOnly: true} as const;

/** Keys that are accepted and validated, but have no effect. If one is used, ha prints a note. */
const knownKeys = {
  shared: {type: 'boolean', ...note},
  provision: {type: 'boolean', ...note},
  unprovision: {type: 'boolean', ...note},
  schedule: {type: 'schedule', ...note},
  sync_max_delay: {type: 'duration', minMs: 0, maxMs: 365 * dayMs, bare: 'm', fate: 'unused'},
  create_pg: {type: 'boolean', ...note},
  pg_cpus: {type: 'text', ...ownNote},
  pg_mems: {type: 'text', ...ownNote},
  pg_cpu_shares: {type: 'integer', min: 2, max: 262_144, ...ownNote},
  pg_cpu_quota: {type: 'text', ...ownNote},
  pg_mem_limit: {type: 'size', ...ownNote},
  pg_vmem_limit: {type: 'size', ...ownNote},
  pg_mem_swappiness: {type: 'integer', min: 0, max: 100, ...ownNote},
  pg_blkio_weight: {type: 'integer', min: 10, max: 1_000, ...ownNote},
} as const satisfies KeyTable;

export const commonKeys = {...usedKeys, ...knownKeys} as const satisfies KeyTable;

/**
 * All keys that every resource section may have: the common keys, and the keys that apply to a
 * start or a stop.
 */
export const sharedKeys = {...commonKeys, ...actionKeysOf(plainActions)} as const;
