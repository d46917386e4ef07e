/** model/commits.pml: a PostgreSQL pair with a lease alone loses no commit to a paused primary. */

import {beforeEach, describe, expect, test} from 'vitest';
import {plantedNames, search, spinObstacle} from './spin.ts';

const timeout = 240_000;

describe('the model of a paused primary', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test('loses no confirmed commit, and takes each of its steps', {timeout}, () => {
    const found = search('commits', [], '-O0');
    expect(found).toMatchObject({violated: null, complete: true, untaken: []});
    expect(found.states).toBeGreaterThan(10_000);
  });

  test.each(plantedNames('commits'))('notices %s', {timeout}, (name) => {
    expect(search('commits', [name], '-O0').violated).toContain('fork');
  });

  test('finds the known limit: a second standby that follows the old primary', {timeout}, () => {
    expect(search('commits', ['THIRD_NODE'], '-O0').violated).toContain('fork');
  });
});
