import {describe, expect, test} from 'vitest';
import {nodeLoad} from '../../src/base/common/node-load.ts';

describe('the load of a node', () => {
  test.each([
    ['idle', {average: 0, memoryFree: 1, swapFree: 1}, {steps: 0, score: 100}],
    ['a little busy', {average: 1.49, memoryFree: 0.5, swapFree: 1}, {steps: 2, score: 88}],
    ['busy', {average: 4, memoryFree: 0.35, swapFree: 0.5}, {steps: 8, score: 65}],
    ['full', {average: 1e6, memoryFree: 0, swapFree: 0}, {steps: 65_535, score: 42}],
  ])('%s', (_name, figures, load) => {
    expect(nodeLoad(figures)).toEqual(load);
  });
});
