import {expect, test} from 'vitest';
import {exitCodeOf, row} from './measure.ts';
import {compare, regressionsBench, type Version} from './regressions.ts';

/** Each version has one sample for each round. Null means that nothing was measured. */
async function compared(unit: string, samples: Record<Version, readonly (number | null)[]>) {
  const order: Version[] = [];
  const measure = async (version: Version) => {
    const value = samples[version][order.filter((one) => one === version).length] ?? null;
    order.push(version);
    return value === null ? [] : [row({what: 'cost', value, unit})];
  };
  return {rows: await compare('cost', measure, samples.release.length), order};
}

test.each([
  ['a time at the tolerance', 'ms', {release: [100], tree: [150]}, 0],
  ['a time above the tolerance', 'ms', {release: [100], tree: [151]}, 1],
  ['an improvement', 'ms', {release: [100], tree: [10]}, 0],
  ['memory at the tolerance', 'MB', {release: [100], tree: [115]}, 0],
  ['memory above the tolerance', 'MB', {release: [100], tree: [116]}, 1],
  ['one slow round', 'ms', {release: [100, 100, 100], tree: [900, 100, 100]}, 0],
  ['a masked regression', 'ms', {release: [900, 100, 100], tree: [200, 200, 200]}, 1],
  ['no figure of the release', 'ms', {release: [null], tree: [100]}, 1],
  ['an infinite figure of the release', 'ms', {release: [Infinity], tree: [100]}, 1],
  ['a round without a figure', 'ms', {release: [100, 100, 100], tree: [100, null, 100]}, 1],
  ['no figure at all', 'ms', {release: [null], tree: [null]}, 1],
])('the comparison judges %s', async (_, unit, samples, code) => {
  const {rows} = await compared(unit, samples);
  expect(exitCodeOf(rows)).toBe(code);
});

test('the versions take turns at going first, and the result is the ratio of medians', async () => {
  const {rows, order} = await compared('ms', {release: [90, 400, 100], tree: [120, 110, 130]});
  expect(order).toEqual(['release', 'tree', 'tree', 'release', 'release', 'tree']);
  expect(rows.map(({value}) => value)).toEqual([1.2]);
});

test('an unknown measurement is refused', async () => {
  await expect(regressionsBench(['aply'], 1, 1)).rejects.toThrow('aply');
});
