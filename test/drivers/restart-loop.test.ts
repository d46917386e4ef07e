/** What is restarted again and again is up whenever one looks, and not well. */

import {expect, test} from 'vitest';
import {RestartLoops} from '../../src/drivers/kit/restart-loop.ts';

const up = {state: 'up', verifiable: true, detail: 'web runs'} as const;
const minute = 60_000;

/** Looks at `[minutes, counter]`, and whether each was called a loop. */
function judged(...looks: readonly (readonly [number, number])[]): readonly boolean[] {
  const loops = new RestartLoops();
  return looks.map(([at, count]) => loops.judge('web', count, up, at * minute).impaired === true);
}

test.each([
  [
    'one restart is none',
    [
      [0, 0],
      [1, 1],
      [9, 1],
    ],
    [false, false, false],
  ],
  [
    'three within five minutes are',
    [
      [0, 7],
      [1, 8],
      [2, 9],
      [3, 10],
    ],
    [false, false, false, true],
  ],
  [
    'it ends five minutes after the last',
    [
      [0, 0],
      [1, 3],
      [5, 3],
      [6, 3],
    ],
    [false, true, true, false],
  ],
  [
    'three in an hour are none',
    [
      [0, 0],
      [20, 1],
      [40, 2],
      [60, 3],
    ],
    [false, false, false, false],
  ],
  [
    'a new program counts anew',
    [
      [0, 9],
      [1, 0],
      [2, 1],
    ],
    [false, false, false],
  ],
  [
    'what it had before the first look is old',
    [
      [0, 40],
      [1, 41],
    ],
    [false, false],
  ],
] as const)('%s', (_title, looks, expected) => {
  expect(judged(...looks)).toEqual(expected);
});

test('what is not up is judged by others', () => {
  const loops = new RestartLoops();
  const down = {...up, state: 'down'} as const;
  loops.judge('web', 0, down, 0);
  expect(loops.judge('web', 9, down, minute)).toEqual(down);
});
