/** model/lease.pml: the short lease never has two owners, and each planted change of it does. */

import {beforeEach, describe, expect, test} from 'vitest';
import {ifLong} from '../suite/long.ts';
import {plantedNames, search, spinObstacle} from './spin.ts';

const timeout = 240_000;

describe('the model of the short lease', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test('has never two owners, and takes each of its steps', {timeout}, () => {
    const found = search('lease', [], '-O1');
    expect(found).toMatchObject({violated: null, complete: true, untaken: []});
    expect(found.states).toBeGreaterThan(100_000);
  });

  test.each(ifLong(plantedNames('lease')))('notices %s', {timeout}, (name) => {
    expect(search('lease', [name], '-O1').violated).toContain('holder');
  });
});
