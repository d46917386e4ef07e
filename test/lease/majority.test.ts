/** The one definition of a majority, for stores and for nodes. */

import {expect, test} from 'vitest';
import {isMajority, majorityOf, reachedByMajority} from '../../src/lease/majority.ts';

test.each([1, 2, 3, 4, 5, 16])(
  'of %i voters, the smallest overlapping sets are majorities',
  (total) => {
    const needed = majorityOf(total);
    expect(needed + needed).toBeGreaterThan(total);
    expect(needed - 1 + (needed - 1)).toBeLessThanOrEqual(total);
    expect([isMajority(needed - 1, total), isMajority(needed, total)]).toEqual([false, true]);
  },
);

test('without voters there is no majority', () => {
  expect(isMajority(0, 0)).toBe(false);
  expect(reachedByMajority([])).toBe(-Infinity);
});

test.each([
  [[10], 10],
  [[10, 20], 10],
  [[30, 10, 20], 20],
  [[40, 10, 30, 20], 20],
  [[-Infinity, 10, -Infinity], -Infinity],
  [[Infinity, 10, Infinity], Infinity],
])('the times %j last until %d', (timesMs, endMs) => {
  expect(reachedByMajority(timesMs)).toBe(endMs);
});
