/** What runs next follows from what ran last. */

import {expect, test} from 'vitest';
import type {Run} from './evidence.ts';
import {oldestFirst, planned, within, type Planned} from './plan.ts';
import {minutesMax, named} from './slices.ts';

const run = (outcome: Run['outcome'], date = '2026-01-01', more: Partial<Run> = {}): Run => ({
  outcome,
  commit: 'abc',
  source: 'any',
  date,
  minutes: 7,
  system: 'any',
  ...more,
});
const namesOf = (plan: readonly {readonly name: string}[]): string =>
  plan.map(({name}) => name).join(' ');

test('slices without a pass come first, then the oldest pass', () => {
  const all = ['fresh', 'old', 'failed', 'late', 'new'].map((name) => ({name, steps: []}));
  const evidence = {
    fresh: run('passed', '2026-03-01T10:00Z'),
    old: run('passed', '2026-03-01T09:00Z'),
    failed: run('failed', '2026-05-01T00:00Z'),
    late: run('timed out', '2026-04-01T00:00Z'),
  };
  expect(namesOf(oldestFirst(all, evidence))).toBe('new late failed old fresh');
});

test.each([
  [1, 'a seeds'],
  [29, 'a seeds'], // c would fit, but b is older
  [30, 'a seeds b'],
  [32, 'a seeds b c'],
  [40, 'a seeds b c more'],
])('%i minutes are enough for: %s', (minutes, expected) => {
  const plan: readonly Planned[] = [
    {name: 'a', steps: [], minutes: 10},
    {name: 'seeds', steps: [], minutes: 20, runs: 'idle'},
    {name: 'b', steps: [], minutes: 20, runs: 'alone'},
    {name: 'c', steps: [], minutes: 2},
    {name: 'more', steps: [], minutes: 20, runs: 'idle'},
  ];
  expect(namesOf(within(plan, minutes))).toBe(expected);
});

test.each([
  ['no run', undefined, 100, minutesMax],
  ['a pass', run('passed', '', {seeds: [110, 114]}), 115, 7],
  ['a failure', run('failed', '', {seeds: [110, 114]}), 110, minutesMax],
  ['a deadline', run('timed out', '', {seeds: [110, 114]}), 110, minutesMax],
])('after %s the seeds go on where none is known to pass', (_title, last, from, minutes) => {
  const slice = {name: 'a', steps: ['sim --seeds 10'], seeds: {first: 100, count: 10}};
  expect(planned(slice, last)).toEqual({
    name: 'a',
    steps: [`sim --seeds 10 --from ${from}`],
    seeds: [from, from + 9],
    minutes,
  });
});

test('a name selects one slice, or all of a suite', () => {
  expect(namesOf(named(['fuzz', 'vm/drbd']))).toBe('fuzz/1 fuzz/2 vm/drbd');
});
