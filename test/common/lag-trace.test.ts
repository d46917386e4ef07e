/** The age of a copy over days, from little more than when its copies were. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {lagHoursMax, lagSteps, withCopy, type LagHour} from '../../src/base/common/lag-trace.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const noonMs = Date.UTC(2026, 10, 20, 12);

/** Copies that ended so many minutes after noon, each as of a minute before. */
const copiesAt = (...minutes: readonly number[]): readonly LagHour[] =>
  minutes.reduce<readonly LagHour[]>((hours, minute) => {
    const atMs = noonMs + minute * minuteMs;
    return withCopy(hours, {atMs, asOfMs: atMs - minuteMs});
  }, []);

const minutesOf = (hours: readonly LagHour[], nowMs: number, stepsMax = 60) =>
  lagSteps(hours, {nowMs, stepsMax}).map(({worstMs}) =>
    worstMs === null ? null : worstMs / minuteMs,
  );

describe('the age of a copy', () => {
  test('is the oldest of each hour, and grows while none comes', () => {
    const hours = copiesAt(0, 10, 20, 50, 65, 300);
    expect(hours).toHaveLength(3);
    expect(minutesOf(hours, noonMs + 5 * hourMs + 30 * minuteMs)).toEqual([
      31, 56, 116, 176, 236, 236,
    ]);
  });

  test('is not negative where the clock was set back, and goes on from there', () => {
    const hours = withCopy(copiesAt(0, 600), {atMs: noonMs + hourMs, asOfMs: noonMs + hourMs});
    expect(hours.map(({hour}) => hour - noonMs / hourMs)).toEqual([0, 1]);
    expect(minutesOf(copiesAt(600), noonMs)).toEqual([]);
  });

  test('fits into so many steps, whatever there was', () => {
    const minutes = fc.array(fc.integer({min: 0, max: 30 * 24 * 60}), {
      minLength: 1,
      maxLength: 50,
    });
    fc.assert(
      fc.property(minutes, fc.integer({min: 2, max: 60}), (all, stepsMax) => {
        const hours = copiesAt(...all.toSorted((one, other) => one - other));
        expect(hours.length).toBeLessThanOrEqual(lagHoursMax);
        const nowMs = noonMs + 30 * 24 * hourMs;
        const steps = lagSteps(hours, {nowMs, stepsMax});
        expect(steps.length).toBeLessThanOrEqual(stepsMax);
        expect(steps.at(-1)!.fromMs).toBeLessThanOrEqual(nowMs);
        // The last step shows at least how old it is now.
        const ageMs = nowMs - hours.at(-1)!.asOfS * 1_000;
        expect(steps.at(-1)!.worstMs).toBeGreaterThanOrEqual(ageMs);
      }),
    );
  });
});
