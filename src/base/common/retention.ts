/**
 * Snapshot retention rules. A rule such as "24 of 1h" keeps the first snapshot of each hour, for 24
 * hours. Periods without a snapshot are not counted, so old snapshots survive if no new ones are
 * taken. Three notations are accepted: sanoid (`hourly=24 daily=30`), zrepl (`24x1h | 30x1d`) and
 * znapzend (`1d=>1h,30d=>1d`).
 */

import {parseDuration} from './duration.ts';
import {err, ok, type Result} from './result.ts';

export type Period =
  /** A period of a fixed length, ms. */
  {readonly unit: 'span'; readonly ms: number} | {readonly unit: 'month'} | {readonly unit: 'year'};

export interface KeepRule {
  /** The rule as text, such as `24 of 1h`. */
  readonly text: string;
  readonly period: Period;
  /** The number of periods, counted from the newest one. */
  readonly count: number;
  /** True if all snapshots of a period are kept, not only the first one. */
  readonly all: boolean;
}

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];

const words: Readonly<Record<string, Period>> = {
  frequently: {unit: 'span', ms: 15 * minuteMs},
  hourly: {unit: 'span', ms: hourMs},
  daily: {unit: 'span', ms: dayMs},
  weekly: {unit: 'span', ms: 7 * dayMs},
  monthly: {unit: 'month'},
  yearly: {unit: 'year'},
};

/**
 * Maximum number of periods in a rule. A rule keeps a snapshot for each period, and more snapshots
 * than this make every command on the pool slow.
 */
const countMax = 10_000;

/**
 * Parses retention rules in any of the three notations. On failure, returns the invalid part of the
 * text.
 */
export function parseRetention(text: string): Result<readonly KeepRule[], string> {
  const rules = text.includes('=>') ? planned(text) : /\dx\d/.test(text) ? grid(text) : named(text);
  if (typeof rules === 'string') return err(rules);
  const odd = rules.find(({count}) => !(count >= 0 && count <= countMax));
  return odd === undefined ? ok(rules.filter(({count}) => count > 0)) : err(odd.text);
}

type Rules = readonly KeepRule[] | string;

function each(parts: readonly string[], read: (part: string) => KeepRule | null): Rules {
  const rules: KeepRule[] = [];
  for (const part of parts.map((one) => one.trim()).filter((one) => one !== '')) {
    const rule = read(part);
    if (rule === null) return part;
    rules.push(rule);
  }
  return rules;
}

function named(text: string): Rules {
  return each(text.split(/[\s,]+/), (part) => {
    const [, word = '', count] = /^([a-z]+)=(\d{1,6})$/.exec(part) ?? [];
    const period = Object.hasOwn(words, word) ? words[word] : undefined;
    if (period === undefined) return null;
    return {text: `${count} ${word}`, period, count: Number(count), all: false};
  });
}

/**
 * Parses a retention grid in zrepl's notation. The unit `m` is ambiguous: zrepl reads it as
 * minutes, but users also write `12x1m` for twelve months. If both readings are plausible, the
 * rules of both are returned, so that no snapshot that the user wanted is deleted.
 */
function grid(text: string): Rules {
  const parts = text.split('|');
  const rules = steps(parts, 'minutes');
  if (typeof rules === 'string') return rules;
  // Parse the grid a second time, with `m` meaning months instead of minutes. Stop before the first
  // interval that is not plausible as months, such as `15m`.
  const end = parts.findIndex((part) => {
    const [, span] = /x(\d+m)\b/.exec(part.replaceAll(' ', '')) ?? [];
    return span !== undefined && !mayBeMonths(span);
  });
  const others = steps(end < 0 ? parts : parts.slice(0, end), 'months');
  if (typeof others === 'string' || others.some(({count}) => count > countMax)) return rules;
  const both = [...rules, ...others];
  return both.filter((one, at) => !both.some((other, index) => isIn(one, other, index < at)));
}

/**
 * True if an interval such as `3m` plausibly means months. Only 1, 2, 3, 4, 6 and 12 are plausible,
 * because they divide a year evenly.
 */
const mayBeMonths = (span: string): boolean => /^(?:[12346]|12)m$/.test(span);

const spanMs = ({period}: KeepRule): number => (period.unit === 'span' ? period.ms : Number.NaN);

/**
 * True if the rule `one` is redundant, because the rule `other` already keeps every snapshot that
 * `one` would keep. Of two identical rules, only the later one counts as redundant, so that they
 * are not both dropped. `isFirst` is true if `other` comes before `one` in the list.
 */
const isIn = (one: KeepRule, other: KeepRule, isFirst: boolean): boolean =>
  spanMs(one) === spanMs(other) &&
  one.all === other.all &&
  (one.count < other.count || (one.count === other.count && isFirst));

/**
 * Converts the steps of a zrepl grid, such as `24x1h`, to rules. Each step reaches further into the
 * past than the previous one. `meaning` says how to read the unit `m`.
 */
function steps(parts: readonly string[], meaning: 'minutes' | 'months'): Rules {
  let [endMs, longestMs] = [0, 0];
  return each(parts, (part) => {
    const [, times, span = '', keep = '1'] =
      /^(\d{1,6})x(\d+[a-z]+)(?:\(keep=(all|1)\))?$/.exec(part.replaceAll(' ', '')) ?? [];
    // Even when `meaning` is minutes, `m` is read as months in two cases:
    // - Minutes would make this step's interval shorter than an earlier one, as in `30x1d | 12x1m`.
    //   zrepl refuses that, unless the earlier step has `keep=all`.
    // - Months are plausible, and the earlier steps already cover more than a day, as in
    //   `1x7d(keep=all) | 12x1m`.
    const minutes = /^\d+m$/.test(span) ? (parseDuration(span) ?? 0) : 0;
    const isLate = minutes < longestMs || (mayBeMonths(span) && endMs > dayMs);
    const isMinutes = meaning === 'minutes' && minutes >= minuteMs && !isLate;
    const ms = isMinutes ? minutes : spanOf(span);
    if (ms === null) return null;
    if (keep !== 'all') longestMs = Math.max(longestMs, ms);
    endMs += Number(times) * ms;
    const needed = Math.ceil(endMs / ms);
    // In zrepl, a step begins where the previous one ends, but our rules all count back from now.
    // So the rule must also span the earlier steps: after `1x1d`, the step `24x1h` needs 48
    // periods, not 24. With periods of minutes, `needed` can exceed `countMax` even for a valid
    // grid. It is then capped at `countMax`, or at the count that the user wrote for this step if
    // that is higher.
    const count = isMinutes ? Math.min(needed, Math.max(Number(times), countMax)) : needed;
    const name = meaning === 'months' ? span.replace(/m$/, 'mon') : span;
    return {text: `${count} of ${name}`, period: {unit: 'span', ms}, count, all: keep === 'all'};
  });
}

function planned(text: string): Rules {
  return each(text.split(','), (part) => {
    const [total = '', span = ''] = part.split('=>').map((one) => one.trim());
    const [totalMs, ms] = [spanOf(total), spanOf(span)];
    if (totalMs === null || ms === null) return null;
    const count = Math.ceil(totalMs / ms);
    return {text: `${count} of ${span}`, period: {unit: 'span', ms}, count, all: false};
  });
}

/** The time units of znapzend, in which `m` means months, not minutes. */
const longUnits: Readonly<Record<string, number>> = {
  min: minuteMs,
  hour: hourMs,
  day: dayMs,
  week: 7 * dayMs,
  m: 30 * dayMs,
  mon: 30 * dayMs,
  month: 30 * dayMs,
  y: 365 * dayMs,
  year: 365 * dayMs,
};

function spanOf(text: string): number | null {
  const [, count = '', unit = ''] = /^(\d{1,6})([a-z]+)$/.exec(text) ?? [];
  const long = Object.hasOwn(longUnits, unit) ? longUnits[unit] : undefined;
  const ms = long === undefined ? parseDuration(text) : Number(count) * long;
  return ms !== null && ms >= minuteMs ? ms : null;
}
