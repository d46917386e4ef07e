/** A few seeds for the operator who types what the status offers. test/search/ has more. */

import {expect, it} from 'vitest';
import {playNight} from './operator.ts';

it.each([
  [46, 'ha confirm-dead node2 --i-have-checked'],
  [102, 'ha freeze-stop s1 --node node2'],
  [103, 'ha start web'],
  [123, 'ha start db --force'],
  [128, 'ha restart s1'],
  [157, 'ha stop web --node node1'],
  [254, 'ha start s1'],
])('the commands of seed %i are safe and help, among them: %s', async (seed, command) => {
  const {typed, finding} = await playNight(seed);
  expect(finding ?? '').toBe('');
  expect(typed.filter((one) => one.startsWith(command))).not.toEqual([]);
});
