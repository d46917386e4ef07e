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
  ['a time at the tolerance', 'ms', [100], [150], 0],
  ['a time above the tolerance', 'ms', [100], [151], 1],
  ['an improvement', 'ms', [100], [10], 0],
  ['memory at the tolerance', 'MB', [100], [115], 0],
  ['memory above the tolerance', 'MB', [100], [116], 1],
  ['one slow round of the working tree', 'ms', [100, 100, 100], [900, 100, 100], 0],
  ['a regression beside one slow round of the release', 'ms', [900, 100, 100], [200, 200, 200], 1],
  ['no figure of the release', 'ms', [null], [100], 1],
  ['an infinite figure of the release', 'ms', [Infinity], [100], 1],
  ['a round without a figure', 'ms', [100, 100, 100], [100, null, 100], 1],
  ['no figure at all', 'ms', [null], [null], 1],
])('the comparison judges %s', async (_, unit, release, tree, code) => {
  const {rows} = await compared(unit, {release, tree});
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
