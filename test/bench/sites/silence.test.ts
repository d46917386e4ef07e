import {expect, test} from 'vitest';
import {silenceOf} from './silence.ts';

test.each([
  [[1_100, 1_350], 1_400, {silentMs: 0, longestMs: 250, isServed: true}],
  [[100, 3_000, 2_000, 3_100], 3_200, {silentMs: 2_000, longestMs: 1_000, isServed: true}],
  [[1_100], 6_100, {silentMs: 5_000, longestMs: 5_000, isServed: false}],
])('answers at %j, seen from 1000 to %i', (answersMs, toMs, silence) => {
  expect(silenceOf(answersMs, 1_000, toMs)).toEqual(silence);
});
