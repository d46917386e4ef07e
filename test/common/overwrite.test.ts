import {expect, test} from 'vitest';
import {verdictOnCopy, type Surplus} from '../../src/base/common/overwrite.ts';

const rooms = [{neededBytes: 5, freeBytes: 5}, {neededBytes: 6, freeBytes: 5}, null];

test.each<[Surplus, string]>([
  ['none', 'overwrite overwrite overwrite'],
  ['unconfirmed', 'overwrite overwrite overwrite'],
  ['given-up', 'overwrite overwrite overwrite'],
  ['confirmed', 'keep ask ask'],
  ['unknown', 'keep ask ask'],
])('a copy whose surplus is %s, with room, without it, and immovable: %s', (surplus, verdicts) => {
  expect(rooms.map((room) => verdictOnCopy(surplus, room)).join(' ')).toBe(verdicts);
});
