/** What stays of many snapshots: whatever the rules, never less than the next copy needs. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {parseRetention, type KeepRule} from '../../src/base/common/retention.ts';
import {planRetention} from '../../src/drivers/copy/zfs/rules/plan-retention.ts';
import type {Point} from '../../src/drivers/copy/zfs/rules/types.ts';

const hourMs = 3_600_000;
const midnightMs = Date.UTC(2026, 10, 1);

function rulesOf(text: string): readonly KeepRule[] {
  const parsed = parseRetention(text);
  if (!parsed.ok) throw new Error(parsed.error);
  return parsed.value;
}

const pointAt = (createdMs: number, holdCount = 0): Point => ({
  kind: 'snapshot',
  name: new Date(createdMs).toISOString().slice(5, 16),
  guid: String(createdMs),
  txg: createdMs,
  createdMs,
  holdCount,
  clones: null,
});

/** One every `everyMs`, the first at midnight. */
const series = (count: number, everyMs: number): readonly Point[] =>
  Array.from({length: count}, (_, index) => pointAt(midnightMs + index * everyMs));

const kept = (points: readonly Point[], rules: string): readonly string[] =>
  planRetention(points, rulesOf(rules))
    .filter(({reasons}) => reasons.length > 0)
    .map(({point, reasons}) => `${point.name} ${reasons.join(', ')}`);

describe('what stays', () => {
  test('is the first of each hour, day and month, and the latest', () => {
    expect(kept(series(200, hourMs / 2), 'hourly=2 daily=3 monthly=1')).toEqual([
      '11-01T00:00 1 monthly',
      '11-03T00:00 3 daily',
      '11-04T00:00 3 daily',
      '11-05T00:00 3 daily',
      '11-05T02:00 2 hourly',
      '11-05T03:00 2 hourly',
      '11-05T03:30 the latest',
    ]);
  });

  test('is all of the last hour where the grid says so', () => {
    expect(kept(series(12, hourMs / 4), '1x1h(keep=all) | 1x1h')).toEqual([
      '11-01T01:00 2 of 1h',
      '11-01T02:00 1 of 1h, 2 of 1h',
      '11-01T02:15 1 of 1h',
      '11-01T02:30 1 of 1h',
      '11-01T02:45 the latest, 1 of 1h',
    ]);
  });

  test('follows the order of the snapshots after the clock was ahead', () => {
    const ahead = series(2, hourMs).map(({createdMs}) => pointAt(createdMs + 2_400 * hourMs));
    expect(kept([...ahead, ...series(3, hourMs)], 'hourly=2')).toEqual([
      '11-01T01:00 2 hourly',
      '11-01T02:00 the latest, 2 hourly',
    ]);
  });

  test('does not run out where no new ones are made', () => {
    const old = [pointAt(midnightMs), pointAt(midnightMs + hourMs)];
    expect(kept(old, 'hourly=2')).toHaveLength(2);
  });

  test('is what somebody holds or has cloned, and without rules nothing else', () => {
    const [, second, ...more] = series(4, hourMs);
    const points = [pointAt(midnightMs, 1), {...second!, clones: 'dr/look'}, ...more];
    expect(planRetention(points, []).map(({reasons}) => reasons)).toEqual([
      ['held'],
      ['cloned as dr/look'],
      [],
      ['the latest'],
    ]);
  });
});

describe('whatever the snapshots and the rules', () => {
  const times = fc
    .uniqueArray(fc.integer({min: 0, max: 2_000_000}), {minLength: 1, maxLength: 60})
    .map((minutes) => minutes.toSorted((one, other) => one - other))
    .map((minutes) => minutes.map((minute) => pointAt(midnightMs + minute * 60_000)));
  const rules = fc.constantFrom(
    '',
    'hourly=5',
    'daily=7 weekly=4 monthly=12 yearly=2',
    '1x1h(keep=all) | 24x1h | 35x1d',
    '1h=>15min,1d=>1h,1w=>1d',
  );
  const left = (points: readonly Point[], text: string): readonly Point[] =>
    planRetention(points, rulesOf(text))
      .filter(({reasons}) => reasons.length > 0)
      .map(({point}) => point);

  test('the latest stays, and who asks again finds nothing more to destroy', () => {
    fc.assert(
      fc.property(times, rules, (points, text) => {
        const once = left(points, text);
        expect(once).toContain(points.at(-1));
        expect(left(once, text)).toEqual(once);
      }),
    );
  });

  test('what went does not come back with the next snapshot', () => {
    fc.assert(
      fc.property(times, rules, fc.integer({min: 1, max: 100_000}), (points, text, minutes) => {
        const next = pointAt(points.at(-1)!.createdMs + minutes * 60_000);
        const [before, after] = [left(points, text), left([...points, next], text)];
        expect(after.filter((point) => point !== next && !before.includes(point))).toEqual([]);
      }),
    );
  });
});
