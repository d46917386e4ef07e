/**
 * Each resource of a generated cluster fails, and runs into its timeout, under `crm_simulate`
 * and in our simulator. The same resources must restart or move, unless the report of the import
 * names both the resource and the cause. `CLUSTERS=1-200` or `CLUSTERS=7` plays other seeds.
 */

import {existsSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, it} from 'vitest';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import {folderOf, imported} from './kit.ts';
import {crmSimulate, failByPacemaker, placeByPacemaker} from './placement/by-pacemaker.ts';
import {failBySimulator} from './placement/by-simulator.ts';
import {resourceOf, toldIn, type Aftermath, type Places} from './placement/compare.ts';
import {generateFailing} from './placement/generate-failing.ts';

const [first, last] = process.env['CLUSTERS']?.split('-').map(Number) ?? [];
const seeds =
  first === undefined
    ? [3, 63]
    : Array.from({length: (last ?? first) - first + 1}, (_, at) => first + at);

function fateOf(key: string, {places, stopped}: Aftermath): string {
  const nodes = places.get(key)?.join(' ') ?? 'no node';
  return `${stopped.has(resourceOf(key)) ? 'is stopped, then' : 'stays'} on ${nodes}`;
}

const sorted = (places: Places): unknown => Object.fromEntries(places);

describe.skipIf(!existsSync(crmSimulate))(
  'a failure has the same effect, or one that is named',
  () => {
    it.each(seeds)('in cluster %i', {timeout: 300_000}, async (seed) => {
      const {cib, intervalsMs} = generateFailing(seed);
      const folder = folderOf();
      const [path, started] = [join(folder, 'cib.xml'), join(folder, 'started.xml')];
      writeFileSync(path, cib);
      const result = await imported(readPacemaker, {'cib.xml': cib});
      const told = toldIn(result).filter(({effect}) => effect === 'failure');
      const healthy = (await placeByPacemaker(path, started))!;
      const faults: string[] = [];
      let compared = 0;
      for (const [id, intervalMs] of intervalsMs) {
        for (const kind of ['exit code', 'timeout'] as const) {
          const failure = {id, node: 'node1', kind, intervalMs};
          const theirs = await failByPacemaker(started, join(folder, 'failed.xml'), failure);
          if (theirs === null) continue;
          compared += 1;
          const ours = failBySimulator(result, failure);
          expect(sorted(ours.before), cib).toEqual(sorted(healthy));
          const named = told.flatMap(({resources, through}) =>
            through!.includes(id) ? resources : [],
          );
          const untold = [...healthy.keys()].flatMap((key) => {
            const [left, right] = [fateOf(key, theirs), fateOf(key, ours)];
            if (left === right || named.includes(resourceOf(key))) return [];
            return [`${kind} of ${id}: ${key} ${left}, but in ha ${right}`];
          });
          faults.push(...untold);
        }
      }
      expect(compared, cib).toBeGreaterThan(0);
      expect(faults, cib).toEqual([]);
    });
  },
);
