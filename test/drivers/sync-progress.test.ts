import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {SyncProgress} from '../../src/drivers/disk/sync-progress.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a copy that is brought up to date has a bar, and an estimate once its pace is known', () => {
  const progress = new SyncProgress();
  const after = (seconds: number, left: number, whole?: number): string => {
    vi.advanceTimersByTime(seconds * 1_000);
    return progress.describe('r0', left, whole);
  };
  expect(after(0, 80, 100)).toBe('[##--------] 20 %');
  expect(after(30, 60, 100)).toBe('[####------] 40 %, about 90 s left');
  // More was written than sent.
  expect(after(30, 90)).toBe('[----------] 0 %');
  expect(after(60, 45)).toBe('[#####-----] 50 %, about 60 s left');
  expect(after(600, 45)).toContain('about 11 min left');
  progress.forget('r0');
  expect(after(1, 10)).toBe('[----------] 0 %');
});
