/**
 * Pacemaker's scheduler and our simulator place the same generated clusters. The report of the
 * import must name each difference. `CLUSTERS=1-200` or `CLUSTERS=7` plays other seeds.
 */

import {existsSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import type {Difference} from '../../src/tools/import/types.ts';
import {folderOf} from './kit.ts';
import {crmSimulate} from './placement/by-pacemaker.ts';
import {compare} from './placement/compare.ts';
import {generateCib} from './placement/generate.ts';
import {play} from './placement/play.ts';

const fixed = [9, 61, 66, 86, 117, 133, 181, 198];
const [first, last] = process.env['CLUSTERS']?.split('-').map(Number) ?? [];
const seeds =
  first === undefined
    ? fixed
    : Array.from({length: (last ?? first) - first + 1}, (_, at) => first + at);

describe.skipIf(!existsSync(crmSimulate))('the report names each difference', () => {
  it.each(seeds)('in cluster %i', {timeout: 300_000}, async (seed) => {
    const results = [...(await play(seed, folderOf()))];
    const faults = results.flatMap(([when, one]) => one.faults.map((text) => `${when}: ${text}`));
    expect(faults, generateCib(seed)).toEqual([]);
    if (fixed.includes(seed)) expect(results.filter(([, {same}]) => same > 0)).not.toEqual([]);
  });
});

it.each<[Partial<Difference>, readonly string[], number]>([
  [{effect: 'elsewhere'}, ['two'], 0],
  [{effect: 'elsewhere'}, [], 1],
  [{effect: 'elsewhere', nodes: ['one', 'three']}, ['two'], 1],
  [{effect: 'fewer'}, [], 0],
  [{effect: 'fewer'}, ['one', 'two'], 1],
  [{effect: 'fewer', nodes: ['two']}, [], 1],
  [{effect: 'failure'}, ['two'], 1],
  [{resources: ['b']}, ['two'], 1],
  [{through: ['b']}, ['two'], 1],
])('a line with %j, for a move from one to %j, leaves %i faults', (line, nodes, count) => {
  const told: Difference = {resources: ['a'], effect: 'any', ...line};
  const {faults} = compare(new Map([['a', ['one']]]), new Map([['a', nodes]]), [told]);
  expect(faults).toHaveLength(count);
});
