/** Keys that every resource section accepts, besides those of its type. */

import {ownOnly, type KeyTable} from '../read/key-spec.ts';
import {actionKeysOf, plainActions} from './action-keys.ts';
import {dayMs} from '../read/spans.ts';
import {key} from '../read/key.ts';
import {repairKeys} from './repair-keys.ts';
import {urlKeys} from './url-keys.ts';

const own = {scoped: true, ownOnly: true} as const;
const time = {...own, range: ['100ms', '1d'], isRaised: true} as const;
const actionTime = {...time, otherwise: '`timeout`, else `[DEFAULT]`'} as const;
const off = {...own, default: false} as const;

/** Common keys that have an effect in this version. */
const usedKeys = {
  timeout: key.duration('Default of `start_timeout` and `stop_timeout` of this resource.', time),
  start_timeout: key.duration('[Timeout](#timeouts) of its start.', actionTime),
  stop_timeout: key.duration('Timeout of its stop.', actionTime),
  check_timeout: key.duration(
    'Timeout of a check. Its result is then unknown, or see `timeout_fails`.',
    {
      ...time,
      range: ['100ms', '1h'],
      otherwise: '`[DEFAULT]`',
    },
  ),
  ...urlKeys,
  ...ownOnly(repairKeys),
  settle_timeout: key.duration(
    'How long it may need to come up or go down after its command has exited.',
    {...own, range: ['100ms', '1d'], otherwise: '`[DEFAULT]`'},
  ),
  optional: key.boolean('Yes: a failure of this resource does not fail the service.', {
    default: false,
    scoped: true,
  }),
  disable: key.boolean(
    'Yes: the resource is not started or checked. If it is up, its next stop is the last.',
    off,
  ),
  tags: key.tags(
    'Words for `--tags`. `noaction`: never started or stopped. `nostatus`: not checked. ' +
      '`encap`: see that key. `zone` is refused.',
    {scoped: true},
  ),
  subset: key.name(
    'Subset in its family. Resources without one start first, then the subsets by name.',
    {scoped: true},
  ),
  monitor: key.boolean('Yes: its failure triggers `monitor_action`.', off),
  restart: key.integer('Restarts on its node after a failure, before the service moves.', {
    ...own,
    range: [0, 100],
    booleanIsZero: true,
    otherwise: '`[DEFAULT]`',
  }),
  encap: key.inside(
    'It runs [inside the container](#inside-a-container) of the service, or in the named one:' +
      ' `container#1`.',
    {...own, otherwise: 'tag `encap`'},
  ),
  standby: key.boolean(
    'It runs on every node, also where the service is stopped: [standby](#standby).',
    {otherwise: '`always_on`', scoped: true},
  ),
  always_on: key.names('Old form of `standby`: names of nodes, or `nodes`.', {
    emptyIsMissing: true,
  }),
  restart_delay: key.duration('Shortest time between two restarts.', {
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
