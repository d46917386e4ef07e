/** Keys that every resource section accepts, besides those of its type. */

import type {KeyTable} from '../read/key-spec.ts';
import {actionKeysOf, plainActions} from './action-keys.ts';
import {dayMs, hourMs} from '../read/spans.ts';

/** Common keys that have an effect in this version. */
const usedKeys = {
  timeout: {
    type: 'duration',
    minMs: 100,
    isRaised: true,
    maxMs: dayMs,
    fallback: '-',
    scoped: true,
    ownOnly: true,
  },
  start_timeout: {
    type: 'duration',
    minMs: 100,
    isRaised: true,
    maxMs: dayMs,
    fallback: '`timeout`, else `[DEFAULT]`',
    scoped: true,
    ownOnly: true,
  },
  stop_timeout: {
    type: 'duration',
    minMs: 100,
    isRaised: true,
    maxMs: dayMs,
    fallback: '`timeout`, else `[DEFAULT]`',
    scoped: true,
    ownOnly: true,
  },
  check_timeout: {
    type: 'duration',
    minMs: 100,
    isRaised: true,
    maxMs: hourMs,
    fallback: '`[DEFAULT]`',
    scoped: true,
    ownOnly: true,
  },
  settle_timeout: {
    type: 'duration',
    minMs: 100,
    maxMs: dayMs,
    fallback: '`[DEFAULT]`',
    scoped: true,
    ownOnly: true,
  },
  optional: {type: 'boolean', fallback: 'no', scoped: true},
  disable: {type: 'boolean', fallback: 'no', scoped: true, ownOnly: true},
  tags: {type: 'tags', fallback: '-', scoped: true},
  subset: {type: 'name', fallback: '-', scoped: true},
  monitor: {type: 'boolean', fallback: 'no', scoped: true, ownOnly: true},
  restart: {
    type: 'integer',
    min: 0,
    max: 100,
    booleanIsZero: true,
    fallback: '`[DEFAULT]`',
    scoped: true,
    ownOnly: true,
  },
  encap: {type: 'inside', fallback: 'tag `encap`', scoped: true, ownOnly: true},
  standby: {type: 'boolean', fallback: '`always_on`', scoped: true},
  always_on: {type: 'names', fallback: '-', emptyIsMissing: true},
  restart_delay: {type: 'duration', minMs: 0, maxMs: hourMs, fallback: '0', scoped: true},
} as const satisfies KeyTable;

/** Keys that are accepted and validated, but have no effect. If one is used, ha prints a note. */
const knownKeys = {
  shared: {type: 'boolean', fallback: 'no', scoped: true, fate: 'unused'},
  provision: {type: 'boolean', fallback: 'no', scoped: true, fate: 'unused'},
  unprovision: {type: 'boolean', fallback: 'no', scoped: true, fate: 'unused'},
  schedule: {type: 'schedule', fallback: '-', scoped: true, fate: 'unused'},
  sync_max_delay: {
    type: 'duration',
    minMs: 0,
    maxMs: 365 * dayMs,
    bare: 'm',
    fallback: '-',
    fate: 'unused',
  },
  create_pg: {type: 'boolean', fallback: 'no', scoped: true, fate: 'unused'},
  pg_cpus: {type: 'text', fallback: '-', scoped: true, ownOnly: true, fate: 'unused'},
  pg_mems: {type: 'text', fallback: '-', scoped: true, ownOnly: true, fate: 'unused'},
  pg_cpu_shares: {
    type: 'integer',
    min: 2,
    max: 262_144,
    fallback: '-',
    scoped: true,
    ownOnly: true,
    fate: 'unused',
  },
  pg_cpu_quota: {type: 'text', fallback: '-', scoped: true, ownOnly: true, fate: 'unused'},
  pg_mem_limit: {type: 'size', fallback: '-', scoped: true, ownOnly: true, fate: 'unused'},
  pg_vmem_limit: {type: 'size', fallback: '-', scoped: true, ownOnly: true, fate: 'unused'},
  pg_mem_swappiness: {
    type: 'integer',
    min: 0,
    max: 100,
    fallback: '-',
    scoped: true,
    ownOnly: true,
    fate: 'unused',
  },
  pg_blkio_weight: {
    type: 'integer',
    min: 10,
    max: 1_000,
    fallback: '-',
    scoped: true,
    ownOnly: true,
    fate: 'unused',
  },
} as const satisfies KeyTable;

export const commonKeys = {...usedKeys, ...knownKeys} as const satisfies KeyTable;

/**
 * All keys that every resource section may have: the common keys, and the keys that apply to a
 * start or a stop.
 */
export const sharedKeys = {...commonKeys, ...actionKeysOf(plainActions)} as const;
