/** When a standby counts as lost, and when commits wait for it again. */

import {describe, expect, it} from 'vitest';
import type {PgStandbysStatus} from '../../../src/drivers/app/postgresql/rules/status.ts';
import {
  isStandbyStuck,
  isOnProbation,
  paceOf,
} from '../../../src/drivers/app/postgresql/rules/pace.ts';
import {pauseMs, withLoss, type Pace} from '../../../src/drivers/app/postgresql/rules/pace.ts';

/** The position of the primary, and that of its standby if it is connected. */
function seen(position: number, confirmed: number | null): PgStandbysStatus {
  const standby = {node: 'b', streams: true, isAwaited: true, position: confirmed ?? 0};
  return {position, waits: true, standbys: confirmed === null ? [] : [standby]};
}

/** Looks as often as the watch does, from `fromMs` to `untilMs`. */
function watched(at: (ms: number) => PgStandbysStatus, untilMs: number, first?: Pace): Pace {
  let pace = first;
  for (let ms = first?.seenMs ?? 0; ms <= untilMs; ms += pauseMs(pace ? [pace] : [], ms))
    pace = paceOf(pace, [at(ms), 'b'], ms);
  return pace!;
}

describe('a standby', () => {
  it.each([1, 500, 999])('that stops %i ms after a look is stuck within 2.5 s', (stopMs) => {
    const at = (ms: number): PgStandbysStatus => seen(ms + 10, Math.min(ms, stopMs));
    expect(watched(at, stopMs + 1_000).isStuck).toBe(false);
    expect(watched(at, stopMs + 2_500).isStuck).toBe(true);
  });

  it('is not stuck while it is idle, or while it lags and moves', () => {
    expect(watched(() => seen(5, 5), 60_000).isStuck).toBe(false);
    expect(watched((ms) => seen(100 * ms + 1, ms), 60_000).isStuck).toBe(false);
  });

  it('is not blamed for a pause of the primary', () => {
    const before = paceOf(undefined, [seen(9, 5), 'b'], 0);
    expect(paceOf(before, [seen(9, 5), 'b'], 4_000)!.isStuck).toBe(false);
  });

  it('is no longer stuck when a newer look shows that it has moved', () => {
    const pace = watched(() => seen(9, 5), 3_000);
    expect([5, 6].map((at) => isStandbyStuck(pace, seen(9, at), 'b'))).toEqual([true, false]);
  });
});

describe('after a loss', () => {
  const well = (): PgStandbysStatus => seen(5, 5);
  const lost = (count: number): Pace =>
    Array.from({length: count}).reduce<Pace>((pace) => withLoss(pace, 0), watched(well, 0));

  it('the first time, commits wait for it again at once', () => {
    expect(isOnProbation(lost(1), 0)).toBe(false);
  });

  it.each([
    [2, 10_000],
    [3, 30_000],
    [9, 60_000],
  ])('after %i it must be well for %i ms', (count, trialMs) => {
    const isTried = (ms: number): boolean => isOnProbation(watched(well, ms, lost(count)), ms);
    expect([isTried(trialMs - 1_000), isTried(trialMs)]).toEqual([true, false]);
  });

  it.each([
    ['is disconnected', (ms: number) => seen(ms, null)],
    ['hangs', (ms: number) => seen(ms + 1, ms - (ms % 4_000))],
  ])('it stays out while it %s again and again', (_, away) => {
    const at = (ms: number): PgStandbysStatus => (ms % 8_000 < 4_000 ? away(ms) : seen(ms, ms));
    for (let ms = 0; ms < 100_000; ms += 1_000)
      expect(isOnProbation(watched(at, ms, lost(2)), ms)).toBe(true);
  });

  it('old losses are forgotten', () => {
    expect(isOnProbation(lost(9), 300_000)).toBe(false);
  });
});
