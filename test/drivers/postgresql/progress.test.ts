/** When a rewind or a clone counts as stuck. */

import {expect, test} from 'vitest';
import {Progress, type Sample} from '../../../src/drivers/app/postgresql/rules/progress.ts';

const idle: Sample = {counters: '7', cpuMs: 100, awaited: null};

/** Observes a program once a second for ten minutes. Returns when it was found stuck, or null. */
function stuckAt(sampleAt: (second: number) => Sample | null): number | null {
  const progress = new Progress(0, 45_000);
  for (let second = 1; second <= 600; second += 1) {
    progress.note(second * 1_000, sampleAt(second));
    if (progress.leftMs(second * 1_000) === 0) return second;
  }
  return null;
}

test('the patience counts from the last progress', () => {
  expect(stuckAt((second) => ({...idle, counters: `${Math.min(second, 100)}`}))).toBe(145);
});

test('a program that is slow, computes or cannot be observed is not stuck', () => {
  expect(stuckAt((second) => ({...idle, counters: `${Math.floor(second / 40)}`}))).toBeNull();
  expect(stuckAt((second) => ({...idle, cpuMs: second * 20}))).toBeNull();
  expect(stuckAt(() => null)).toBeNull();
});

test('the CPU time of timers is no progress', () => {
  expect(stuckAt((second) => ({...idle, cpuMs: second}))).toBe(46);
});

test('a checkpoint or an fsync is waited for, but does not count as progress', () => {
  const awaited = 'the local disk';
  expect(stuckAt((second) => (second <= 300 ? {...idle, awaited} : idle))).toBe(345);
  const progress = new Progress(0, 45_000);
  for (const nowMs of [1_000, 90_000]) progress.note(nowMs, {...idle, awaited});
  expect(progress.stillMs(90_000)).toBe(89_000);
});
