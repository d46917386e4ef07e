/** What the shell tells the engine of the machine: its load, and only where a service asks. */

import {afterEach, expect, test} from 'vitest';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import {Senses} from '../../../src/daemon/node/system-watch.ts';
import type {Input} from '../../../src/engine/index.ts';
import {clusterConfig, node1} from '../../engine/rig.ts';

const given: Input[] = [];
const senses = new Senses(
  node1,
  (input) => given.push(input),
  () => undefined,
);
afterEach(() => senses.close());

test('the load is told from when a service is placed by it until none is', () => {
  const plain = clusterConfig({});
  const byLoad = clusterConfig({service: {placement: {...plainPlacement, policy: 'score'}}});
  senses.apply(plain);
  expect(given).toEqual([]);
  senses.apply(byLoad);
  senses.apply(byLoad);
  const load = {steps: expect.any(Number), score: expect.any(Number)};
  expect(given.splice(0)).toEqual([{type: 'load', load}]);
  senses.apply(plain);
  expect(given).toEqual([{type: 'load', load: null}]);
});
