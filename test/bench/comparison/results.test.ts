/** The arithmetic of the comparison. */

import {expect, test} from 'vitest';
import {exitCodeOf} from '../measure.ts';
import {judged, overlapMs, rowsOf, type Outcome} from './results.ts';

const answers = (fromMs: number, toMs: number): readonly number[] =>
  Array.from({length: (toMs - fromMs) / 50}, (_, index) => fromMs + 50 * index);

const trials = (gapsMs: readonly number[], lostCommits: number | null = null): Outcome[] =>
  gapsMs.map((gapMs, run) => ({node: run % 2, gapMs, splitMs: 0, lostCommits}));

test.each([
  ['a takeover after a gap', answers(0, 1_000), answers(4_000, 9_000), 0],
  ['a partition', answers(0, 7_000), answers(4_000, 9_000), 3_050],
  ['one stale answer', [...answers(0, 1_000), 6_000], answers(4_000, 9_000), 100],
  ['an overlap in an earlier trial', answers(-900, 1_000), answers(-900, -100), 0],
])('the split brain of %s is measured', (_title, one, other, expectedMs) => {
  expect(overlapMs(one, other, 0)).toBe(expectedMs);
});

test('both nodes count equally, even if one was struck more often', () => {
  expect(rowsOf('peer', 'crash', trials([1_000, 6_000, 1_200, 6_400, 9_000]))).toMatchObject([
    {value: (1_200 + 6_200) / 2, best: 1_000, worst: 9_000, runs: 5},
  ]);
});

test.each([
  ['a met target', trials([800, 800], 0), 0],
  ['a missed target', trials([950, 950], 0), 1],
  ['a lost commit', trials([800, 800], 1), 1],
  ['a failed trial', [...trials([800, 800], 0), null], 1],
])('a run with %s has its exit code', (_title, ours, exit) => {
  const theirs = rowsOf('peer', 'crash', trials([1_000, 1_000]));
  expect(exitCodeOf(judged(rowsOf('understudy', 'crash', ours), theirs, 0.9))).toBe(exit);
});
