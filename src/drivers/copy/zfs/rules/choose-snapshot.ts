/** Finds the snapshot that an operator has specified by name, by part of a name, or by time. */

import {parseDuration} from '../../../../base/common/duration.ts';
import {plural} from '../../../../base/common/plural.ts';
import {err, ok, type Result} from '../../../../base/common/result.ts';
import type {Dataset, Point} from './types.ts';

/** Maximum number of snapshots that an error message lists. */
const namesMax = 10;

/**
 * Finds the snapshot that `at` describes. `points` must be sorted, oldest first.
 * - A name, or a part that occurs in only one name, selects the snapshot with this name.
 * - A time (`2026-11-20T22:47`) or an age (`2h`) selects the last snapshot before it.
 * - Null selects the latest snapshot.
 */
export function chooseSnapshot(
  points: readonly Point[],
  at: string | null,
  nowMs: number,
): Result<Point, string> {
  const snapshots = points.filter(({kind}) => kind === 'snapshot');
  const named = snapshots.filter(({name}) => at === null || name === at);
  const found = named.at(-1);
  if (found !== undefined) return ok(found);
  const listed = snapshots.slice(-namesMax).map(({name}) => `\n  ${name}`);
  const there =
    listed.length === 0 ? 'there are no snapshots' : `the latest snapshots are${listed.join('')}`;
  if (at === null) return err(there);
  const wallMs = timeOf(at, nowMs);
  if (wallMs !== null) {
    const before = snapshots.findLast(({createdMs}) => createdMs <= wallMs);
    return before === undefined
      ? err(`there is no snapshot from ${at} or earlier: ${there}`)
      : ok(before);
  }
  const parts = snapshots.filter(({name}) => name.includes(at));
  if (parts.length === 1) return ok(parts[0]!);
  const count = parts.length === 0 ? 'no snapshot' : plural(parts.length, 'snapshot');
  return err(`found ${count} with "${at}" in the name, but exactly one must match; ${there}`);
}

/**
 * The snapshots of the top dataset. The datasets arrive one by one, so the latest snapshot is left
 * out while one of them is still at the one before.
 */
export function arrivedSnapshots(datasets: readonly Pick<Dataset, 'points'>[]): readonly Point[] {
  const [top = [], ...below] = datasets.map(({points}) =>
    points.filter(({kind}) => kind === 'snapshot'),
  );
  const before = top.at(-2)?.name;
  const isArriving = before !== undefined && below.some((one) => one.at(-1)?.name === before);
  return isArriving ? top.slice(0, -1) : top;
}

function timeOf(text: string, nowMs: number): number | null {
  const ageMs = /^\d+[a-z]/.test(text) ? parseDuration(text) : null;
  if (ageMs !== null) return nowMs - ageMs;
  const wallMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(wallMs) ? null : wallMs;
}
