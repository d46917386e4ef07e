import {expect, test} from 'vitest';
import {isHarmless, silenceOf, type Harm} from './verdict.ts';

const lone: Harm = {
  silentMs: 4_000,
  lost: 0,
  restarts: 0,
  resets: 0,
  takeover: false,
  operator: false,
  unsafe: false,
};
const moved = {takeover: true, silentMs: 9_000, lost: 5, restarts: 1};

test.each<[Partial<Harm>, boolean]>([
  [{silentMs: 5_000}, true],
  [{silentMs: 5_001}, false],
  [{lost: 1}, false],
  [{restarts: 1}, false],
  [moved, true],
  [{...moved, resets: 1}, false],
  [{...moved, operator: true}, false],
  [{...moved, unsafe: true}, false],
])('an event that costs %j meets the goal: %s', (more, isMet) => {
  expect(isHarmless({...lone, ...more}, lone, 1_000)).toBe(isMet);
});

test.each([
  [[1_100, 1_350], 1_400, {silentMs: 0, longestMs: 250, isServed: true}],
  [[100, 3_000, 2_000, 3_100], 3_200, {silentMs: 2_000, longestMs: 1_000, isServed: true}],
  [[1_100], 6_100, {silentMs: 5_000, longestMs: 5_000, isServed: false}],
])('answers at %j, seen from 1000 to %i', (answersMs, toMs, silence) => {
  expect(silenceOf(answersMs, 1_000, toMs)).toEqual(silence);
});
