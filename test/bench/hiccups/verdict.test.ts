import {expect, test} from 'vitest';
import {isHarmless, type Harm} from './verdict.ts';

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
