import {expect, test} from 'vitest';
import {busyCores, exitCodeOf, row} from './measure.ts';

const core = (user: number, nice: number, idle: number) => ({
  times: {user, nice, sys: 0, irq: 0, idle},
});

test('the load of a benchmark counts the work since its start, and none before it', () => {
  const before = [core(60_000, 0, 0), core(60_000, 0, 0)];
  expect(busyCores(before, [core(60_000, 0, 2_000), core(60_000, 0, 2_000)])).toBe(0);
  expect(busyCores(before, [core(62_000, 0, 0), core(60_000, 1_000, 1_000)])).toBe(1.5);
});

test.each([
  [{value: 5, atMost: 5}, 0],
  [{value: 6, atMost: 5}, 1],
  [{value: Number.NaN, atMost: 5}, 1],
  [{value: 6}, 0],
])('a run with the figure %o exits with %i', (figure, code) => {
  const met = row({what: 'another', value: 1, unit: 'ms', atMost: 1});
  expect(exitCodeOf([met, row({what: 'one', unit: 'ms', ...figure}), met])).toBe(code);
});
