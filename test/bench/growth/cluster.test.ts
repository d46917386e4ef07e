import {expect, test} from 'vitest';
import {untilRest} from './cluster.ts';

test('the cost of a command ends with the first window in which the daemons rest', async () => {
  // Two readings for each window: busy, busy, at rest, and one that nobody should ask for.
  const readingsMs = [0, 150, 150, 180, 180, 190, 190, 190];
  await untilRest(() => readingsMs.shift() ?? 0, 'unfreeze --all');
  expect(readingsMs).toEqual([190, 190]);
});
