/**
 * The settings that all replication resources share: the target nodes, the schedule and the maximum
 * age of a replica.
 */

import {parseRetention, type KeepRule} from '../../../base/common/retention.ts';
import {parseSchedule} from '../../../base/common/schedule/parse.ts';
import type {Schedule} from '../../../base/common/schedule/types.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {dayMs, hourMs} from '../../../config/read/spans.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import type {ReadOptions} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';

export const copyTargets = ['nodes', 'drpnodes', 'local'] as const;
export type CopyTarget = (typeof copyTargets)[number];

/**
 * A resource that replicates data on a schedule. It is not started with the service. When the
 * service stops, any running transfer is ended first.
 */
export interface CopyBase extends ResourceBase {
  readonly targets: readonly CopyTarget[];
  readonly schedule: Schedule;
  /** The maximum allowed age of a replica, ms. */
  readonly maxDelayMs: number;
  /** Timeout for one transfer to one node, ms. */
  readonly runMs: number;
}

/** The default schedule, the same as in OpenSVC. */
const scheduleDefault = '04:00-06:00@121';
const maxDelayMsDefault = 27 * hourMs;
/**
 * The start timeout of a replication resource, ms. It is a placeholder, because these resources are
 * never started. It is tiny so that it hardly adds to the service's start timeout, which is the sum
 * of the start timeouts of all resources.
 */
const neverMs = 1;
/** The default time limit for ending a running transfer when the service stops, ms. */
const stopMsDefault = 5_000;

export const copyTimeKeys = {
  schedule: {type: 'schedule', fallback: '`sync_schedule`', scoped: true, ownOnly: true},
  sync_schedule: {type: 'schedule', fallback: scheduleDefault, scoped: true},
  sync_max_delay: {
    type: 'duration',
    minMs: 0,
    maxMs: 365 * dayMs,
    bare: 'm',
    fallback: '1d3h',
    scoped: true,
  },
} as const satisfies KeyTable;

const ruleKey = {type: 'text', fallback: '-', scoped: true} as const;
export const keepKeys = {keep_src: ruleKey, keep_dst: ruleKey} as const satisfies KeyTable;

export const targetKey = {type: 'tags', fallback: '-', scoped: true} as const;

type CopyValues = Values<typeof copyTimeKeys>;

interface CopyTimes {
  readonly runMs: number;
  /**
   * The time limit for ending a running transfer when the service stops, ms. Null for the default.
   */
  readonly stopMs: number | null;
}

/** Reads the common replication settings. The required key `target` is read separately. */
export function readCopy(
  values: CopyValues,
  base: ResourceBase,
  {runMs, stopMs}: CopyTimes,
): Omit<CopyBase, 'targets'> {
  return {
    ...base,
    neutral: true,
    startMs: neverMs,
    stopMs: stopMs ?? stopMsDefault,
    schedule: values.get('schedule') ?? values.get('sync_schedule') ?? nightly(),
    maxDelayMs: values.get('sync_max_delay') ?? maxDelayMsDefault,
    runMs,
  };
}

export const targetExample = 'nodes drpnodes';

export function targetsOf(
  values: Values<{readonly target: typeof targetKey}>,
  report: ReadOptions['report'],
): readonly CopyTarget[] | null {
  const words = values.get('target');
  if (words === null) return null;
  const targets = copyTargets.filter((one) => words.includes(one));
  const unknown = words.filter((word) => !copyTargets.some((one) => one === word));
  if (unknown.length === 0) return targets;
  const message = `"target" accepts only ${copyTargets.join(', ')}; found ${unknown.join(' ')}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('target'),
    message,
    `Write target = ${targetExample}.`,
  );
  return null;
}

/**
 * Reads the retention rules for snapshots, such as `hourly=24 daily=30`. The latest snapshot is
 * always kept, whatever the rules say.
 */
export function rulesOf(
  key: 'keep_src' | 'keep_dst',
  values: Values<Record<'keep_src' | 'keep_dst', typeof ruleKey>>,
  report: ReadOptions['report'],
): readonly KeepRule[] {
  const text = values.get(key);
  if (text === null) return [];
  const rules = parseRetention(text);
  if (rules.ok) return rules.value;
  const message =
    `"${key}" must be a list of snapshot retention rules such as daily=30, ` +
    `but contains ${quote(rules.error)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf(key), message, `Write ${key} = hourly=24 daily=30.`);
  return [];
}

function nightly(): Schedule {
  const parsed = parseSchedule(scheduleDefault);
  return parsed.ok ? parsed.value : {entries: []};
}
