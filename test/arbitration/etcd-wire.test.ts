/** The numbers and texts in a response of etcd's JSON gateway. */

import {describe, expect, it} from 'vitest';
import {numberIn, textIn} from '../../src/arbitration/etcd-wire.ts';

describe('an answer of etcd', () => {
  it.each([
    [7, 7],
    [0, 0],
    ['7', 7],
    ['9007199254740991', 9_007_199_254_740_991],
    ['9007199254740993', null],
    ['12345678901234567', null],
    ['7 ', null],
    [' 7', null],
    ['', null],
    [-1, null],
    [1.5, null],
    [true, null],
    [undefined, null],
  ])('with the number %j has %j', (value, number) => {
    expect(numberIn({value}, 'value')).toBe(number);
    expect(textIn({value}, 'value')).toBe(typeof value === 'string' ? value : null);
  });
});
