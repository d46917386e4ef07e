import {expect, test} from 'vitest';
import {busyCores} from './measure.ts';

const core = (user: number, nice: number, idle: number) => ({
  times: {user, nice, sys: 0, irq: 0, idle},
});

test('the load of a benchmark counts the work since its start, and none before it', () => {
  const before = [core(60_000, 0, 0), core(60_000, 0, 0)];
  expect(busyCores(before, [core(60_000, 0, 2_000), core(60_000, 0, 2_000)])).toBe(0);
  expect(busyCores(before, [core(62_000, 0, 0), core(60_000, 1_000, 1_000)])).toBe(1.5);
});
