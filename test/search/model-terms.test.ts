/** model/terms.pml: no change of a lease's terms leads to two owners, and each rule is needed. */

import {beforeEach, describe, expect, test} from 'vitest';
import {ifLong} from '../suite/long.ts';
import {plantedNames, search, spinObstacle} from './spin.ts';

const timeout = 240_000;

describe('the model of the terms of a lease', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test.each([
    ['any one change', []],
    ['a change to the short lease and back', ['THERE_AND_BACK']],
  ])('never has two owners after %s', {timeout}, (_change, switches) => {
    const found = search('terms', switches, '-O1');
    expect(found).toMatchObject({violated: null, complete: true, untaken: []});
    expect(found.states).toBeGreaterThan(100_000);
  });

  test.each(ifLong(plantedNames('terms')))('notices %s', {timeout}, (name) => {
    expect(search('terms', [name], '-O1').violated).toContain('runs');
  });
});
