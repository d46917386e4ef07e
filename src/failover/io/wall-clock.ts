/** The wall clock of this node and its time zone, for schedules. */

import {civilDay, dayNumber} from '../../base/common/schedule/calendar.ts';
import type {WallClock} from '../../base/common/schedule/types.ts';

/**
 * Converts between local dates and timestamps with `Date`, which takes the time zone from the
 * variable TZ or from /etc/localtime. For local times that are skipped or repeated by daylight
 * saving time, the rules of JavaScript apply (ECMA-262, "LocalTime" and "UTC").
 */
export const localClock: WallClock = {
  dayOf(ms) {
    const date = new Date(ms);
    const [year, month, day] = [date.getFullYear(), date.getMonth() + 1, date.getDate()];
    return dayNumber({year, month, day});
  },
  momentOf(number, secondOfDay) {
    const {year, month, day} = civilDay(number);
    // Hours, minutes and seconds are passed to `Date` separately. Midnight plus `secondOfDay` would
    // be wrong by an hour on a day when summer time begins or ends.
    const [hours, rest] = [Math.floor(secondOfDay / 3_600), secondOfDay % 3_600];
    return new Date(year, month - 1, day, hours, Math.floor(rest / 60), rest % 60).getTime();
  },
};
