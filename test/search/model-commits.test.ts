/** model/commits.pml: a cluster with a lease alone loses no commit to a paused primary. */

import {beforeEach, describe, expect, test} from 'vitest';
import {plantedNames, search, spinObstacle} from './spin.ts';

const timeout = 240_000;

describe('the model of a paused primary', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test.each([
    ['two', [], '-O0'],
    ['three', ['THREE_NODES'], '-O1'],
  ] as const)('loses no confirmed commit with %s nodes', {timeout}, (_count, defines, level) => {
    const found = search('commits', defines, level);
    expect(found).toMatchObject({violated: null, complete: true, untaken: []});
    expect(found.states).toBeGreaterThan(10_000);
  });

  test('lets the second standby take over once it has been named', {timeout}, () => {
    expect(search('commits', ['THREE_NODES', 'REACH'], '-O0').violated).toBe('0');
  });

  test.each(plantedNames('commits'))('notices %s', {timeout}, (name) => {
    expect(search('commits', ['THREE_NODES', name], '-O0').violated).toContain('confirmed');
  });
});
