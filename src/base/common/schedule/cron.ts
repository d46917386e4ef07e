/** Reads the five time fields of a line of crontab(5): minute, hour, day, month and weekday. */

import {err, ok, type Result} from '../result.ts';
import type {DayRule, ScheduleEntry} from './types.ts';
import {monthOf, weekdayOf} from './words.ts';

interface Field {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  readonly named?: (word: string) => number | null;
}

const fields: readonly Field[] = [
  {name: 'minutes', first: 0, last: 59},
  {name: 'hours', first: 0, last: 23},
  {name: 'days', first: 1, last: 31},
  {name: 'months', first: 1, last: 12, named: monthOf},
  {name: 'weekdays', first: 0, last: 7, named: (word) => (weekdayOf(word) ?? NaN) % 7},
];
/** A run may begin for this long, s. It is below a minute, so that late runs do not add up. */
const windowS = 30;

const nicknames: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);
const monthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const timeField = /^[\d*,/?-]+$/;

/** True if the words begin like a line of cron. An entry of OpenSVC has at most four. */
export function isCron(words: readonly string[]): boolean {
  if (words.length === 1) return nicknames.has(words[0]!);
  return words.length >= fields.length && words.slice(0, 3).every((one) => timeField.test(one));
}

export function parseCron(text: string, line: readonly string[]): Result<ScheduleEntry, string> {
  const words = nicknames.get(line[0]!)?.split(' ') ?? line;
  if (words.length > fields.length) {
    if (timeField.test(words[fields.length]!)) {
      return err('expected the five fields of crontab(5), without seconds and without a year');
    }
    const times = words.slice(0, fields.length).join(' ').slice(0, 60);
    return err(`expected a line of cron without its command: write only "${times}"`);
  }
  const values: number[][] = [];
  for (const [index, field] of fields.entries()) {
    const items = words[index]!.split(',').map((item) => numbersIn(item, field));
    if (items.some((item) => item.length === 0)) {
      const {name, first, last} = field;
      return err(
        `expected ${name} from ${first} to ${last}, found "${words[index]!.slice(0, 60)}"`,
      );
    }
    values.push([...new Set(items.flat())]);
  }
  const [minutes = [], hours = [], monthDays = [], months = [], days = []] = values;
  const begins = hours.flatMap((hour) => minutes.map((minute) => hour * 3_600 + minute * 60));
  const ranges = begins.map((beginS) => {
    return {beginS, endS: beginS + windowS - 1, intervalMs: windowS * 1_000, isSpread: false};
  });
  const weekdays = new Set(days.map((day) => day || 7));
  // As in cron: if both kinds of days are restricted, a day needs to match only one of them.
  const isEither = !words[2]!.startsWith('*') && !words[4]!.startsWith('*');
  if (!isEither && months.every((month) => monthLengths[month - 1]! < Math.min(...monthDays))) {
    return err(`expected a day that these months have, found "${words[2]!.slice(0, 60)}"`);
  }
  const rules: readonly DayRule[] = [
    ...monthDays.map((monthDay) => ({monthDay, weekdays: isEither ? null : weekdays})),
    ...(isEither ? [{monthDay: null, weekdays}] : []),
  ];
  return ok({text, isExclusion: false, ranges, days: rules, weeks: null, months: new Set(months)});
}

/** Reads `*`, `3`, `3-9`, or one of the ranges with a step after `/`. Empty if it is invalid. */
function numbersIn(item: string, {first, last, named}: Field): readonly number[] {
  const match = /^(?:\*|(\w+)-(\w+))(?:\/([1-9]\d?))?$|^(\w+)$/.exec(item);
  if (match === null) return [];
  const read = (word: string | undefined, open: number): number => {
    if (word === undefined) return open;
    return /^\d+$/.test(word) ? Number(word) : (named?.(word) ?? NaN);
  };
  const [from, to] = [read(match[1] ?? match[4], first), read(match[2] ?? match[4], last)];
  if (!(first <= from && from <= to && to <= last)) return [];
  const step = Number(match[3] ?? 1);
  return Array.from({length: Math.floor((to - from) / step) + 1}, (_, at) => from + at * step);
}
