/**
 * Parses timestamps as an array prints them: `2014-03-05 10:19:42 CET`. The array's time zone may
 * differ from this host's. A timestamp with an unknown zone is treated as unreadable, because
 * guessing the zone could make a replica's age wrong by hours.
 */

export type ArrayTime =
  | {readonly kind: 'none'}
  | {readonly kind: 'at'; readonly ms: number; readonly text: string}
  | {readonly kind: 'unreadable'; readonly text: string};

const hourMinutes = 60;

/**
 * The UTC offset of each time zone abbreviation, in minutes. The American zones follow RFC 5322.
 * Ambiguous abbreviations such as `IST` are left out.
 */
const zoneMinutes: Readonly<Record<string, number>> = {
  UTC: 0,
  GMT: 0,
  Z: 0,
  WET: 0,
  WEST: hourMinutes,
  BST: hourMinutes,
  CET: hourMinutes,
  MET: hourMinutes,
  CEST: 2 * hourMinutes,
  MEST: 2 * hourMinutes,
  EET: 2 * hourMinutes,
  EEST: 3 * hourMinutes,
  MSK: 3 * hourMinutes,
  JST: 9 * hourMinutes,
  EST: -5 * hourMinutes,
  EDT: -4 * hourMinutes,
  CST: -6 * hourMinutes,
  CDT: -5 * hourMinutes,
  MST: -7 * hourMinutes,
  MDT: -6 * hourMinutes,
  PST: -8 * hourMinutes,
  PDT: -7 * hourMinutes,
};

const shape = /^(\d{4})-(\d\d)-(\d\d) (\d\d):(\d\d):(\d\d)(?: ([A-Z]{1,5}|[+-]\d\d(?::?\d\d)?))?$/;
const minuteMs = 60_000;

/** Parses a time. `NA`, `-` and an empty text mean "no time", as for a synchronous group. */
export function readArrayTime(text: string): ArrayTime {
  const trimmed = text.trim();
  if (trimmed === '' || trimmed === 'NA' || trimmed === '-') return {kind: 'none'};
  const found = shape.exec(trimmed);
  const offset = found === null ? null : offsetMinutes(found[7]);
  if (found === null || offset === null) return {kind: 'unreadable', text: trimmed};
  const [year, month, day, hour, minute, second] = found.slice(1, 7).map(Number);
  const utcMs = Date.UTC(year!, month! - 1, day, hour, minute, second);
  // The day is checked here, because `Date.UTC` would silently change the 31st of April to the 1st
  // of May.
  const isDay = month! >= 1 && month! <= 12 && day! >= 1 && day! <= daysIn(year!, month!);
  const isHour = hour! < 24 && minute! < 60 && second! < 60;
  if (!isDay || !isHour) return {kind: 'unreadable', text: trimmed};
  return {kind: 'at', ms: utcMs - offset * minuteMs, text: trimmed};
}

function daysIn(year: number, month: number): number {
  if (month === 2) return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28;
  return [4, 6, 9, 11].includes(month) ? 30 : 31;
}

function offsetMinutes(zone: string | undefined): number | null {
  if (zone === undefined) return null;
  if (Object.hasOwn(zoneMinutes, zone)) return zoneMinutes[zone]!;
  const [, sign, hours, minutes = '0'] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (hours === undefined) return null;
  const total = Number(hours) * hourMinutes + Number(minutes);
  return total > 14 * hourMinutes ? null : sign === '-' ? -total : total;
}

/**
 * Returns the oldest of several times. If one of the times is unreadable, the result is unreadable,
 * too. If there is no time at all, the result is `none`.
 */
export function oldestOf(times: readonly ArrayTime[]): ArrayTime {
  const unreadable = times.find(({kind}) => kind === 'unreadable');
  if (unreadable !== undefined) return unreadable;
  const known = times.filter((one) => one.kind === 'at');
  return known.toSorted((left, right) => left.ms - right.ms)[0] ?? {kind: 'none'};
}
