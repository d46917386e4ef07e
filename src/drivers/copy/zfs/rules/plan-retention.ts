/**
 * Decides which snapshots of a replica to destroy, and gives the reasons for keeping the others. A
 * snapshot's age is taken from its ZFS creation time, not from its name. Periods such as days are
 * measured in UTC, so that daylight saving time does not shift them. Running the plan again gives
 * the same result.
 */

import type {KeepRule, Period} from '../../../../base/common/retention.ts';
import type {Point} from './types.ts';

export interface Verdict {
  readonly point: Point;
  /** The reasons to keep the snapshot. If there are none, the snapshot is destroyed. */
  readonly reasons: readonly string[];
}

const dayMs = 86_400_000;
/** The first Monday of 1970, because weeks begin on Mondays. */
const mondayMs = 4 * dayMs;

/**
 * Returns, for each snapshot in `own` (oldest first), the reasons to keep it. The latest snapshot
 * is always kept, because it is the base of the next incremental transfer.
 */
export function planRetention(
  own: readonly Point[],
  rules: readonly KeepRule[],
): readonly Verdict[] {
  const kept = new Map<Point, string[]>();
  for (const rule of rules) {
    for (const point of keptBy(own, rule)) {
      const reasons = kept.get(point);
      if (reasons === undefined) kept.set(point, [rule.text]);
      else reasons.push(rule.text);
    }
  }
  const latest = own.at(-1);
  return own.map((point) => {
    const reasons = kept.get(point) ?? [];
    if (point.clones !== null) reasons.unshift(`cloned as ${point.clones}`);
    if (point.holdCount > 0) reasons.unshift('held');
    if (point === latest) reasons.unshift('the latest');
    return {point, reasons};
  });
}

function keptBy(own: readonly Point[], {period, count, all}: KeepRule): readonly Point[] {
  const periods = new Map<number, Point[]>();
  // The number of the period (such as the day) of the previous snapshot. Consecutive snapshots
  // usually fall into the same period, so remembering it saves most lookups in `periods`.
  let current = Number.NaN;
  let points: Point[] = [];
  for (const point of own) {
    const number = numberOf(point.createdMs, period);
    if (number !== current) {
      current = number;
      points = periods.get(number) ?? [];
      // The period of the latest snapshot comes last, even if a wrong clock has filled later ones.
      periods.delete(number);
      periods.set(number, points);
    }
    if (all || points.length === 0) points.push(point);
  }
  return [...periods.values()].toReversed().slice(0, count).flat();
}

/** Returns the index of the period (such as the day or week) in which the snapshot was made. */
function numberOf(createdMs: number, period: Period): number {
  if (period.unit === 'span') return Math.floor((createdMs - mondayMs) / period.ms);
  const date = new Date(createdMs);
  const year = date.getUTCFullYear();
  return period.unit === 'year' ? year : year * 12 + date.getUTCMonth();
}
