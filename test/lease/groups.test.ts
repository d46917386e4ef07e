/** The groups of stores: a lease needs a majority of any group, and a takeover one of each. */

import {expect, test} from 'vitest';
import {
  groupsOf,
  hasStores,
  inAnyGroup,
  inEveryGroup,
  reachedInAnyGroup,
  storesOf,
} from '../../src/lease/groups.ts';

const works = (store: boolean): boolean => store;

test.each([
  [[], null, [], false],
  [['a', 'b'], null, [['a', 'b']], true],
  [[], 'w', [['w']], true],
  [['a', 'b'], 'w', [['a', 'b'], ['w']], true],
])('the disks %j and the witness %j form the groups %j', (disks, witness, groups, hasAny) => {
  expect(groupsOf({disks, witness})).toEqual(groups);
  expect(storesOf({disks, witness})).toEqual(groups.flat());
  expect(hasStores({disks, witness})).toBe(hasAny);
});

test.each([
  [[], null, false, true],
  [[true], true, true, true],
  [[true], false, true, false],
  [[false], true, true, false],
  [[true, false], true, true, false],
  [[true, false], false, false, false],
  [[true, true, false], true, true, true],
])(
  'with the disks %j and the witness %j, any is %s and every is %s',
  (disks, witness, any, every) => {
    expect(inAnyGroup({disks, witness}, works)).toBe(any);
    expect(inEveryGroup({disks, witness}, works)).toBe(every);
  },
);

test('a node with a lease and a node that takes over always have a store in common', () => {
  // Each store is one bit, and the witness is the highest.
  const stores = {disks: [1, 2, 4], witness: 8};
  const sets = Array.from({length: 16}, (_, bits) => bits);
  const has = (bits: number) => (store: number) => (bits & store) !== 0;
  const owners = sets.filter((bits) => inAnyGroup(stores, has(bits)));
  const takers = sets.filter((bits) => inEveryGroup(stores, has(bits)));
  expect([owners.length, takers.length]).toEqual([12, 4]);
  expect(owners.filter((owner) => takers.some((taker) => (owner & taker) === 0))).toEqual([]);
});

test.each([
  [[], null, -Infinity],
  [[9, 1, 5], null, 5],
  [[9, 1, 5], 3, 5],
  [[9, 1], 3, 3],
])('the times %j on the disks and %j on the witness reach %d', (disks, witness, reached) => {
  expect(reachedInAnyGroup({disks, witness}, (ms) => ms)).toBe(reached);
});
