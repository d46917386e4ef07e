import {getEventListeners, once} from 'node:events';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {Deadline} from '../../src/base/os/deadline.ts';

const never = new Promise<string>(() => {});

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('each step gets what the earlier ones have left, and never less than nothing', () => {
  const deadline = Deadline.in(1_000);
  vi.advanceTimersByTime(400);
  expect([deadline.limitMs, deadline.spentMs, deadline.leftMs]).toEqual([1_000, 400, 600]);
  expect([deadline.atMost(100).leftMs, deadline.atMost(900).leftMs]).toEqual([100, 600]);
  expect(deadline.isOver).toBe(false);
  expect(Deadline.in(deadline.limitMs, deadline.spentMs).leftMs).toBe(600);
  vi.advanceTimersByTime(700);
  expect([deadline.leftMs, deadline.isOver]).toEqual([0, true]);
});

test('a race is lost at the deadline, however late it began', async () => {
  const deadline = Deadline.in(1_000);
  vi.advanceTimersByTime(400);
  const ended = vi.fn<(value: string) => void>();
  void deadline.race(never, 'late').then(ended);
  await vi.advanceTimersByTimeAsync(599);
  expect(ended).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(ended).toHaveBeenCalledWith('late');
});

test('work that ends in time leaves no timer and no listener, also if it fails', async () => {
  const {signal} = new AbortController();
  const deadline = Deadline.in(1_000);
  const fault = new Error('broken');
  expect(await deadline.race(Promise.resolve('done'), 'late', signal)).toBe('done');
  await expect(deadline.race(Promise.reject(fault), 'late', signal)).rejects.toBe(fault);
  expect([vi.getTimerCount(), getEventListeners(signal, 'abort').length]).toEqual([0, 0]);
});

test('a signal ends a race, also one that has fired before', async () => {
  const stop = new AbortController();
  const waiting = Deadline.in(1_000).race(never, 'late', stop.signal);
  stop.abort();
  expect(await waiting).toBe('late');
  expect(await Deadline.in(1_000).race(never, 'late', stop.signal)).toBe('late');
});

test('a limit that is too long for a timer is not over at once', async () => {
  const ended = vi.fn<(value: string) => void>();
  void Deadline.in(2 ** 32)
    .race(never, 'late')
    .then(ended);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(ended).not.toHaveBeenCalled();
});

test('its signal fires at the deadline, or with another one', async () => {
  vi.useRealTimers();
  const stop = new AbortController();
  const joined = Deadline.in(3_600_000).signal(stop.signal);
  await once(Deadline.in(1.5).signal(stop.signal), 'abort');
  expect(joined.aborted).toBe(false);
  stop.abort();
  expect(joined.aborted).toBe(true);
});
