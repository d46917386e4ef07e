/** model/medium.pml: the rules for a medium hold under each fault, and each rule is needed. */

import {beforeEach, describe, expect, test} from 'vitest';
import {ifLong} from '../suite/long.ts';
import {search, spinObstacle} from './spin.ts';

const timeout = 240_000;

const faults = [
  'DELAY',
  'DUPLICATE',
  'FALSE_ACK',
  'STALE_READ',
  'TWO_SITES',
  'ROLLBACK',
  'EMPTY',
  'EMPTY_FOR_ONE',
  'RESTART',
  'RESTORED_PEER',
  'POWER_OFF',
];

/** The sets of faults in which every rule holds: each fault alone, and one pair. */
const searches = [...faults, 'DELAY+POWER_OFF'];

/** A switch that removes a rule, the faults that then break a property, and that property. */
const rules = [
  ['NO_READ_BACK', 'FALSE_ACK', 'overlap'],
  ['NO_RECEIPTS', 'TWO_SITES', 'overlap'],
  ['TRUSTS_UNCHECKED', 'TWO_SITES', 'overlap'],
  ['FORGETS_VERDICT', 'TWO_SITES+RESTART', 'overlap'],
  ['UNCONDITIONAL', 'DUPLICATE', 'resumedByMedium'],
  ['UNCONDITIONAL', 'ROLLBACK', 'overlap'],
  ['ANY_SIGN', 'DELAY+POWER_OFF', 'falseSignOfLife'],
  ['ANY_HISTORY', 'EMPTY', 'resumedByMedium'],
  ['ANY_HISTORY', 'ROLLBACK', 'resumedByMedium'],
  ['ANY_RUN', 'RESTORED_PEER', 'resumedByPeer'],
  ['ANY_RUN_IN_SLOT', 'RESTORED_PEER', 'resumedByMedium'],
  ['BROKEN_GIVES_LEASE', 'EMPTY_FOR_ONE', 'overlap'],
  ['BROKEN_GIVES_PROOF', 'EMPTY', 'overlap'],
  ['PRESUMES_LEASE', 'RESTART', 'overlap'],
] as const;

/** The same for the faults that no node can detect. */
const limits = [
  ['HIDDEN_LAG', 'TWO_SITES', 'overlap'],
  ['HIDDEN_CACHE', 'STALE_READ', 'resumedByMedium'],
  ['HIDDEN_RESTORE', 'ROLLBACK', 'overlap'],
] as const;

const under = (names: string): readonly string[] => [
  `FAULTS=${names}`,
  `BUDGET=${names.split('+').length}`,
];

function expectViolation(name: string, names: string, property: string): void {
  const level = names.includes('+') ? '-O1' : '-O0';
  const {violated} = search('medium', [name, 'ONLY_SAFETY', ...under(names)], level);
  expect(violated).toContain(property);
}

describe('the model of a medium that misbehaves', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test.each(searches)('keeps every property under %s', {timeout}, (names) => {
    const found = search('medium', under(names), '-O1');
    expect(found).toMatchObject({violated: null, complete: true});
    expect(found.states).toBeGreaterThan(100_000);
  });

  test.each(ifLong(rules))('with %s lets %s cause %s', {timeout}, expectViolation);

  test.each(ifLong(limits))('has the limit %s, where %s causes %s', {timeout}, expectViolation);
});
