/**
 * The keys for checks and repairs. Each resource section has them, and [DEFAULT] has them for all
 * sections. service/repair-policy.ts makes one policy of what is written.
 */

import {formatDuration} from '../../base/common/duration.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import {key} from '../read/key.ts';
import type {KeyValue} from '../read/key-spec.ts';

export const repairKeys = {
  check_interval: key.duration(
    'The interval between two [health checks](#when-a-resource-dies) of a running resource. ' +
      '0 disables the checks. If you set `check_timeout`, the interval must not be shorter ' +
      'than that.',
    {range: [0, '1d'], otherwise: "the service's `monitor`"},
  ),
  check_failures: key.integer(
    'The number of consecutive failed checks after which the resource counts as failed.',
    {range: [1, 100], default: 1},
  ),
  timeout_fails: key.boolean(
    'With `yes`, a check that exceeds `check_timeout` counts as failed. With `no`, its result is ' +
      'unknown.',
    {otherwise: 'yes for `[ocf#N]` and with `check_url`, and after three timeouts for a script'},
  ),
  on_fail: key.choice(
    'What happens when a resource fails. By default, it is restarted in place until it ' +
      'has used up its `restarts`, and then the service moves. With `move`, the service ' +
      'moves without any restart of the resource. With `ignore`, the failure is only ' +
      'reported.',
    {choices: ['restart', 'move', 'ignore'], default: 'restart'},
  ),
  failure_timeout: key.duration(
    'The restart count is reset after this much time without a failure. With 0, it is not ' +
      'reset while the service runs.',
    {range: [0, '365d'], otherwise: '`retry_delay_max`'},
  ),
  restart_after: key.boolean(
    'With `yes`, the resource is also restarted whenever a resource that starts before it is ' +
      'restarted, as in a Pacemaker group.',
    {default: false},
  ),
} as const;

type Keys = typeof repairKeys;

/** What one section has written. */
export interface WrittenRepair {
  readonly checkIntervalMs?: number;
  readonly checkFailures?: number;
  readonly timeoutFails?: boolean;
  readonly onFail?: KeyValue<Keys['on_fail']>;
  readonly failureTimeoutMs?: number;
  readonly restartAfter?: boolean;
}

interface Source {
  written<Key extends keyof Keys>(key: Key): KeyValue<Keys[Key]> | null;
  placeOf(key: keyof Keys): Place;
}

export function readRepair(section: Pick<Source, 'written'>): {readonly repair?: WrittenRepair} {
  const fields = Object.entries({
    checkIntervalMs: section.written('check_interval'),
    checkFailures: section.written('check_failures'),
    timeoutFails: section.written('timeout_fails'),
    onFail: section.written('on_fail'),
    failureTimeoutMs: section.written('failure_timeout'),
    restartAfter: section.written('restart_after'),
  }).filter(([, value]) => value !== null);
  return fields.length === 0 ? {} : {repair: Object.fromEntries(fields)};
}

/** A time that a file has written, and where. */
export interface WrittenTime {
  readonly ms: number;
  readonly place: Place;
}

/** The two times of a check, as far as a section has written them. */
export interface CheckTimes {
  readonly interval?: WrittenTime;
  readonly timeout?: WrittenTime;
}

type TimeKey = 'check_interval' | 'check_timeout';

export function checkTimesOf(section: {
  written(key: TimeKey): number | null;
  placeOf(key: TimeKey): Place;
}): CheckTimes {
  const [intervalMs, timeoutMs] = [
    section.written('check_interval'),
    section.written('check_timeout'),
  ];
  return {
    ...(intervalMs !== null && {
      interval: {ms: intervalMs, place: section.placeOf('check_interval')},
    }),
    ...(timeoutMs !== null && {timeout: {ms: timeoutMs, place: section.placeOf('check_timeout')}}),
  };
}

/** The shortest interval. Below it, checks would keep a processor busy. */
const intervalMsMin = 100;

/**
 * Refuses an interval below its timeout. `own` are the times of a section, `inherited` those of
 * [DEFAULT]. The finding stands at a line of that section.
 */
export function checkInterval(own: CheckTimes, inherited: CheckTimes, report: Report): void {
  const {interval, timeout} = {...inherited, ...own};
  const place = (own.interval ?? own.timeout)?.place;
  if (interval === undefined || interval.ms === 0 || place === undefined) return;
  const found = `check_interval = ${formatDuration(interval.ms)}`;
  if (timeout !== undefined && interval.ms < timeout.ms) {
    const limit = formatDuration(timeout.ms);
    const message =
      `${found} (line ${interval.place.line}) is below check_timeout = ${limit} ` +
      `(line ${timeout.place.line}), so a check could be due before the last one has ended`;
    const least = formatDuration(Math.max(timeout.ms, intervalMsMin));
    const hint = `Write check_interval = ${least} or more, or a shorter check_timeout.`;
    report('HA_CONF_BAD_VALUE', place, message, hint);
  } else if (own.interval !== undefined && interval.ms < intervalMsMin) {
    const hint = `Write ${formatDuration(intervalMsMin)} or more, or 0 for no checks.`;
    report('HA_CONF_BAD_VALUE', place, `${found} is too short`, hint);
  }
}

/** What the older keys of the same section say. */
export interface OlderWords {
  /** The key that asks for restarts, with its value. */
  readonly restarts: string | null;
  /** The key that keeps the service on its node. */
  readonly stays: string | null;
  /** The key that asks for an action. */
  readonly acts: string | null;
  readonly unchecked?: string | null;
}

/** Refuses keys of one section that contradict each other. */
export function checkAgreement(section: Source, older: OlderWords, report: Report): void {
  const refuse = (name: keyof Keys, value: string, other: string | null | undefined): void => {
    if (other == null) return;
    const message = `${name} = ${value} contradicts ${other}`;
    report('HA_CONF_BAD_VALUE', section.placeOf(name), message, 'Remove one of the two.');
  };
  const onFail = section.written('on_fail');
  if (onFail === 'move') refuse('on_fail', onFail, older.stays ?? older.restarts);
  if (onFail === 'ignore') refuse('on_fail', onFail, older.acts ?? older.restarts);
  const intervalMs = section.written('check_interval') ?? 0;
  if (intervalMs > 0) refuse('check_interval', formatDuration(intervalMs), older.unchecked);
}
