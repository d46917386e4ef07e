import {describe, expect, it} from 'vitest';
import {retriesOfMemory} from '../../../src/config/older-keys.ts';
import {afterFailure, afterRestart, pauseAfter} from '../../../src/engine/service/retry-pace.ts';
import type {Failures} from '../../../src/state/retries.ts';

const retry = {startRetries: 1, retryDelayMs: 10_000, retryDelayMaxMs: 60_000};
const pace = {retry};

/** Fails again as soon as it is allowed to, each time after `tookMs`. */
function failOften(times: number, tookMs = 1_000, of: typeof pace = pace): readonly number[] {
  let known: Failures | null = null;
  let sinceMs = 0;
  const pauses: number[] = [];
  for (let time = 0; time < times; time += 1) {
    const nowMs: number = sinceMs + tookMs;
    known = afterFailure(known, {nowMs, sinceMs, mayStay: true}, of);
    pauses.push(known.nextMs! - nowMs);
    sinceMs = known.nextMs!;
  }
  return pauses;
}

describe('a start that fails', () => {
  it('is made again at once, then after pauses that double up to the longest, for ever', () => {
    expect(failOften(7)).toEqual([0, 10_000, 20_000, 40_000, 60_000, 60_000, 60_000]);
  });

  it('is not made again on the spot where it took long to fail, or others wait', () => {
    expect(failOften(2, 61_000)).toEqual([10_000, 20_000]);
    const failure = {nowMs: 5, sinceMs: 0, mayStay: false};
    expect(afterFailure(null, failure, pace)).toEqual({count: 1, pauses: 1, nextMs: 10_005});
  });

  it('begins anew once nothing has failed for the longest pause, and not before', () => {
    const known = {count: 9, pauses: 8, nextMs: 100_000};
    const after = (sinceMs: number): Failures =>
      afterFailure(known, {nowMs: sinceMs, sinceMs, mayStay: true}, pace);
    expect(after(159_999).count).toBe(10);
    expect(after(160_000)).toEqual({count: 1, pauses: 0, nextMs: 160_000});
  });

  it('waits for a person, or for the time that was written, where failure_memory is', () => {
    const failure = {nowMs: 7, sinceMs: 0, mayStay: true};
    expect(afterFailure(null, failure, retriesOfMemory(0)).nextMs).toBeNull();
    const written = retriesOfMemory(30_000);
    const first = afterFailure(null, failure, written);
    expect(first.nextMs).toBe(30_007);
    const second = afterFailure(first, {...failure, nowMs: 30_010, sinceMs: 30_007}, written);
    expect(second).toEqual({count: 2, pauses: 2, nextMs: 60_010});
  });

  it('goes on with its last pause after a restart of the daemon', () => {
    const known = {count: 4, pauses: 3, nextMs: 0};
    expect(afterRestart(known, 1_000, pace)).toEqual({count: 4, pauses: 3, nextMs: 41_000});
    // As the first version has left it.
    expect(afterRestart(null, 1_000, pace)).toEqual({count: 1, pauses: 1, nextMs: 11_000});
    expect(afterRestart(null, 1_000, retriesOfMemory(0)).nextMs).toBeNull();
  });

  it('has a longest pause however often it failed', () => {
    expect(pauseAfter(10_000, retry)).toBe(60_000);
  });
});
