/**
 * Finds the next time at which a schedule allows a run. An exclusion (`!`) applies to all entries
 * of the schedule, regardless of their order. A time window that spans midnight belongs to the day
 * on which it begins.
 */

import {hashName} from '../hash.ts';
import {civilDay, daysOfMonth, isoWeek, weekday} from './calendar.ts';
import type {DayRule, Schedule, ScheduleEntry, TimeRange, WallClock} from './types.ts';
import {secondsPerDay} from './words.ts';

export interface RunQuestion {
  readonly clock: WallClock;
  /** The time at which the search starts, ms since 1970. The next run is never earlier. */
  readonly fromMs: number;
  /** When the last run began, on any node. Null if there was none. */
  readonly lastMs: number | null;
  /**
   * The node name and task name, used as a seed. If the schedule contains `~`, the seed picks a
   * pseudo-random start time within the window.
   */
  readonly spread: string;
}

/** The number of days that are searched. The next 29th of February is at most eight years away. */
const aheadDaysMax = 3_000;
/**
 * Maximum number of exclusions (`!` entries) that the search skips within one time window. A start
 * time inside an exclusion is moved to the end of that exclusion, but the new time can lie inside
 * another exclusion. After this many moves, the search gives up on the window.
 */
const exclusionsMax = 64;

interface Window {
  readonly beginMs: number;
  /** The first moment after the window. */
  readonly endMs: number;
}

/** The next run at or after `fromMs`, ms since 1970. Null if there is none within eight years. */
export function nextRun(schedule: Schedule, question: RunQuestion): number | null {
  const {clock, fromMs} = question;
  const entries = schedule.entries.filter(({isExclusion}) => !isExclusion);
  const exclusions = schedule.entries.filter(({isExclusion}) => isExclusion);
  if (entries.length === 0) return null;
  const today = clock.dayOf(fromMs);
  let firstMs = Infinity;
  // Start with yesterday, because one of its windows may extend past midnight into today.
  for (let day = today - 1; day <= today + aheadDaysMax; day += 1) {
    if (firstMs !== Infinity && clock.momentOf(day, 0) > firstMs) break;
    const ranges = entries.filter((entry) => fits(entry, day)).flatMap((entry) => entry.ranges);
    for (const range of ranges) {
      firstMs = Math.min(firstMs, momentIn(range, day, {question, exclusions}) ?? Infinity);
    }
  }
  return firstMs === Infinity ? null : firstMs;
}

/**
 * Returns the earliest allowed start time within the time range `range` on `day`, or null if there
 * is none.
 */
function momentIn(
  range: TimeRange,
  day: number,
  {question, exclusions}: {question: RunQuestion; exclusions: readonly ScheduleEntry[]},
): number | null {
  const {clock, fromMs, lastMs} = question;
  if (range.intervalMs === 0) return null;
  const window = windowOf(range, day, clock);
  const lengthMs = window.endMs - window.beginMs;
  const isOnce = range.intervalMs > lengthS(range) * 1_000;
  const hasRun = lastMs !== null && lastMs >= window.beginMs && lastMs < window.endMs;
  if (isOnce && hasRun) return null;
  const spreadMs = range.isSpread && isOnce ? share(question.spread, day) * lengthMs : 0;
  const againMs = lastMs === null ? fromMs : lastMs + range.intervalMs;
  // If the window has already begun at `fromMs`, the run is placed in the rest of the window. This
  // catches up on a run that was missed because no daemon was running.
  let atMs = Math.max(fromMs, againMs, window.beginMs + Math.floor(spreadMs));
  for (let count = 0; count < exclusionsMax && atMs < window.endMs; count += 1) {
    const leaveMs = endOfExclusion(exclusions, atMs, clock);
    if (leaveMs === null) return atMs;
    atMs = leaveMs;
  }
  return null;
}

function endOfExclusion(
  exclusions: readonly ScheduleEntry[],
  atMs: number,
  clock: WallClock,
): number | null {
  const today = clock.dayOf(atMs);
  for (const day of [today - 1, today]) {
    for (const entry of exclusions) {
      if (!fits(entry, day)) continue;
      const windows = entry.ranges.map((range) => windowOf(range, day, clock));
      const inside = windows.find(({beginMs, endMs}) => atMs >= beginMs && atMs < endMs);
      if (inside !== undefined) return inside.endMs;
    }
  }
  return null;
}

function windowOf({beginS, endS}: TimeRange, day: number, clock: WallClock): Window {
  const endDay = endS < beginS ? day + 1 : day;
  const beginMs = clock.momentOf(day, beginS);
  return {beginMs, endMs: Math.max(beginMs, clock.momentOf(endDay, endS)) + 1_000};
}

function lengthS({beginS, endS}: TimeRange): number {
  return (endS - beginS + secondsPerDay) % secondsPerDay;
}

function fits(entry: ScheduleEntry, day: number): boolean {
  if (entry.months !== null && !entry.months.has(civilDay(day).month)) return false;
  if (entry.weeks !== null && !entry.weeks.has(isoWeek(day))) return false;
  return entry.days === null || entry.days.some((rule) => fitsDay(rule, day));
}

function fitsDay({weekdays, monthDay}: DayRule, number: number): boolean {
  if (weekdays !== null && !weekdays.has(weekday(number))) return false;
  if (monthDay === null) return true;
  const date = civilDay(number);
  return date.day === (monthDay > 0 ? monthDay : daysOfMonth(date) + 1 + monthDay);
}

/**
 * Returns a pseudo-random number from 0 to 1, used to spread runs over a time window. The same name
 * and day always give the same number.
 */
function share(name: string, day: number): number {
  return hashName(`${name} ${day}`) / 2 ** 32;
}
