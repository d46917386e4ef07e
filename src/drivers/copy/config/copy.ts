/**
 * The settings that all replication resources share: the target nodes, the schedule and the maximum
 * age of a replica.
 */

import {parseSchedule} from '../../../base/common/schedule/parse.ts';
import type {Schedule} from '../../../base/common/schedule/types.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import type {ReadOptions, Reading} from '../../../config/declare/kind.ts';
import type {Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import {resourceId} from '../../../base/common/ids.ts';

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
const scheduleDefault: string = '04:00-06:00@121';
/**
 * The start timeout of a replication resource, ms. It is a placeholder, because these resources are
 * never started. It is tiny so that it hardly adds to the service's start timeout, which is the sum
 * of the start timeouts of all resources.
 */
const neverMs = 1;

export const copyTimeKeys = {
  schedule: key.schedule('The [schedule](reference/schedules.md) on which this section runs.', {
    otherwise: '`sync_schedule`',
    scoped: true,
    ownOnly: true,
  }),
  sync_schedule: key.schedule(
    'The default schedule for all `[sync#N]` sections. Set it in `[DEFAULT]`.',
    {scoped: true, default: scheduleOf(scheduleDefault), otherwise: scheduleDefault},
  ),
  sync_max_delay: key.duration(
    'A replica or snapshot that is older than this is reported. A number without a unit means ' +
      'minutes.',
    {range: [0, '365d'], bare: 'm', default: '1d3h', scoped: true},
  ),
};

export const autoTakeoverKey = key.boolean(
  'If `yes`, the service fails over automatically to a replica that is younger than ' +
    '`sync_max_delay`. The last writes are then lost.',
  {default: false, ownOnly: true},
);

export const targetKey = key.tags(
  'The nodes that receive the data: `nodes`, `drpnodes`, or `local` for this node.',
  {
    otherwise: 'required',
    scoped: true,
  },
);

export const bandwidthKey = key.integer(
  'The bandwidth limit for each receiver, in KB/s. 0 means no limit.',
  {
    range: [0, 100_000_000],
    default: 0,
    scoped: true,
    field: 'bandwidth',
  },
);

/**
 * Reads the common replication settings, except `target`. `stopMs` is the default time limit for
 * ending a running transfer when the service stops.
 */
export function readCopy(
  {values, base}: Pick<Reading<typeof copyTimeKeys>, 'values' | 'base'>,
  runMs: number,
  stopMs = 5_000,
): Omit<CopyBase, 'targets'> {
  return {
    ...base,
    neutral: true,
    startMs: neverMs,
    stopMs: values.get('stop_timeout') ?? stopMs,
    schedule: values.get('schedule') ?? values.get('sync_schedule'),
    maxDelayMs: values.get('sync_max_delay'),
    runMs,
  };
}

/**
 * The common fields of the resource that is added for a copy. Its timeouts are those of the
 * section, because those of the copy only allow for ending a transfer.
 */
export function impliedBy(copy: CopyBase, base: ResourceBase): ResourceBase {
  const rid = resourceId(`${copy.rid}src`);
  return {
    ...base,
    rid,
    neutral: true,
    triggers: [],
    requires: [],
    stopRequires: [],
    workRequires: [],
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

export function scheduleOf(text: string): Schedule {
  const parsed = parseSchedule(text);
  return parsed.ok ? parsed.value : {entries: []};
}
