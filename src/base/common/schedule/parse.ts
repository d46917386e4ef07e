/**
 * OpenSVC's schedules: one entry, or a JSON list of them.
 *
 * entry = ["!"] times [days [weeks [months]]], or the five time fields of cron
 * times = ["~"] ("*" | HH:MM[:SS] ["-" HH:MM[:SS]]) ["@" minutes or duration], ...
 * before "@", the "*" may be left out: "@10"
 * days = (* | nothing | day | day-day) [":" day of the month], ...
 * weeks = * | week | week-week, ...
 * months = (* | nothing | month | month-month) ["%" number ["+" number]], ...
 */

import {parseDuration} from '../duration.ts';
import {parseJson} from '../fields.ts';
import {limits} from '../limit-table.ts';
import {err, ok, type Result} from '../result.ts';
import {isCron, parseCron} from './cron.ts';
import type {DayRule, Schedule, ScheduleEntry, TimeRange} from './types.ts';
import {
  monthDayOf,
  monthOf,
  numbersOf,
  secondOf,
  secondsPerDay,
  weekdayOf,
  weekOf,
} from './words.ts';

/** Maximum number of entries in a schedule, and of items in a field. */
export const scheduleEntriesMax = limits.service.scheduleEntries.most;
export const scheduleCharsMax = limits.service.scheduleChars.most;

/** The error message for an invalid schedule, in the form `expected ..., found ...`. */
export type ScheduleFault = string;

/**
 * Returns the schedule, or an error about the first invalid entry. An empty text, `none` and `@0`
 * mean "never run".
 */
export function parseSchedule(text: string): Result<Schedule, ScheduleFault> {
  if (text.length > scheduleCharsMax) {
    return err(`has ${text.length} characters, but the limit is ${scheduleCharsMax}`);
  }
  const texts = entryTexts(text.trim());
  if (!texts.ok) return texts;
  if (texts.value.length > scheduleEntriesMax) {
    return err(`has ${texts.value.length} entries, but the limit is ${scheduleEntriesMax}`);
  }
  const entries: ScheduleEntry[] = [];
  for (const one of texts.value) {
    const entry = parseEntry(one);
    if (!entry.ok) return entry;
    entries.push(entry.value);
  }
  return ok({entries});
}

function entryTexts(text: string): Result<readonly string[], ScheduleFault> {
  if (text === '' || text.toLowerCase() === 'none') return ok([]);
  if (!text.startsWith('[')) return ok([text]);
  const fault = `expected a list such as ["@10", "! 12:00-14:00"], found ${shown(text)}`;
  const list = parseJson(text);
  const isTexts = Array.isArray(list) && list.every((one) => typeof one === 'string');
  return isTexts ? ok((list as readonly string[]).map((one) => one.trim())) : err(fault);
}

function parseEntry(text: string): Result<ScheduleEntry, ScheduleFault> {
  const isExclusion = text.startsWith('!');
  const fields = text.replace(/^!/, '').trim().split(/\s+/);
  if (!isExclusion && isCron(fields)) return parseCron(text, fields);
  if (fields.length > 4) {
    return err(`expected at most 4 fields (times, days, weeks, months), found ${fields.length}`);
  }
  const [times = '', dayText = '*', weekText = '*', monthText = '*'] = fields;
  const ranges = items(times, (item) => parseRange(item, isExclusion));
  if (!ranges.ok) return ranges;
  const days = dayText === '*' ? ok(null) : items(dayText, parseDay);
  if (!days.ok) return days;
  const weeks = weekText === '*' ? ok(null) : items(weekText, parseWeeks);
  if (!weeks.ok) return weeks;
  const months = monthText === '*' ? ok(null) : items(monthText, parseMonths);
  if (!months.ok) return months;
  return ok({
    text,
    isExclusion,
    ranges: ranges.value,
    days: days.value,
    weeks: weeks.value && new Set(weeks.value.flat()),
    months: months.value && new Set(months.value.flat()),
  });
}

/** Returns the items of a field, or an error about the first invalid one. */
function items<Item>(
  field: string,
  parse: (item: string) => Result<Item, ScheduleFault>,
): Result<readonly Item[], ScheduleFault> {
  const texts = field.split(',');
  if (texts.length > scheduleEntriesMax) {
    return err(
      `has ${texts.length} comma-separated items in one field, but the limit is ` +
        `${scheduleEntriesMax}`,
    );
  }
  const values: Item[] = [];
  for (const text of texts) {
    const item = parse(text);
    if (!item.ok) return item;
    values.push(item.value);
  }
  return ok(values);
}

function parseRange(text: string, isExclusion: boolean): Result<TimeRange, ScheduleFault> {
  const isSpread = text.startsWith('~');
  const [span = '', interval, ...more] = (isSpread ? text.slice(1) : text).split('@');
  const ends = span === '' && interval === undefined ? null : endsOf(span);
  if (ends === null || more.length > 0) {
    return err(`expected times such as 02:00, 02:00-04:00 or *@10, found ${shown(text)}`);
  }
  if (isExclusion && (isSpread || interval !== undefined)) {
    return err(
      `has ${shown(text)} in an exclusion (an entry that starts with "!"), where "~" and "@" ` +
        'are not allowed',
    );
  }
  const {beginS, endS} = ends;
  const lengthS = (endS - beginS + secondsPerDay) % secondsPerDay;
  // Without an interval, there is one run in each window.
  const intervalMs =
    interval === undefined ? (lengthS + 1) * 1_000 : parseDuration(interval.toLowerCase(), 'm');
  if (intervalMs === null) {
    return err(`expected minutes or a duration after "@", found ${shown(interval ?? '')}`);
  }
  return ok({beginS, endS, intervalMs, isSpread});
}

/**
 * Parses a time window into its first and last second. As in OpenSVC, a single time such as `10:00`
 * means a window that ends one second later.
 */
function endsOf(span: string): {readonly beginS: number; readonly endS: number} | null {
  if (span === '' || span === '*') return {beginS: 0, endS: secondsPerDay - 1};
  const ends = span.split('-').map(secondOf);
  const [beginS, endS] = ends;
  if (ends.length > 2 || beginS == null || endS === null) return null;
  return {beginS, endS: endS ?? (beginS + 1) % secondsPerDay};
}

function parseDay(text: string): Result<DayRule, ScheduleFault> {
  const [dayText = '', monthDayText, ...more] = text.split(':');
  const every = dayText === '*' || dayText === '';
  const weekdays = every ? null : numbersOf(dayText, weekdayOf, 7);
  const monthDay = monthDayText === undefined ? null : monthDayOf(monthDayText);
  const isWrong =
    (!every && weekdays === null) ||
    (monthDayText !== undefined && monthDay === null) ||
    (dayText === '' && monthDayText === undefined) ||
    more.length > 0;
  if (isWrong) {
    return err(`expected days such as mon-fri, *:last or *:15, found ${shown(text)}`);
  }
  return ok({weekdays: weekdays && new Set(weekdays), monthDay});
}

function parseWeeks(text: string): Result<readonly number[], ScheduleFault> {
  const weeks = numbersOf(text, weekOf, 53);
  if (weeks !== null) return ok(weeks);
  return err(`expected weeks (1 to 53) such as 10-12, found ${shown(text)}`);
}

function parseMonths(text: string): Result<readonly number[], ScheduleFault> {
  const match = /^([^%]*)(?:%(\d{1,2})(?:\+(\d{1,2}))?)?$/.exec(text);
  const [, span = '', every = '1', shift = '0'] = match ?? [];
  const isAll = (span === '' && match?.[2] !== undefined) || span === '*';
  const months = numbersOf(isAll ? '1-12' : span, monthOf, 12);
  if (match === null || months === null || Number(every) === 0) {
    return err(`expected months such as jan-mar or %2+1 (odd months), found ${shown(text)}`);
  }
  return ok(months.filter((month) => (month + Number(shift)) % Number(every) === 0));
}

function shown(text: string): string {
  return `"${text.length > 60 ? `${text.slice(0, 57)}...` : text}"`;
}
