/** One generated cluster under both managers: healthy, and with each node lost. */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {readPacemaker} from '../../../src/tools/import/io/read-pacemaker.ts';
import {placeByPacemaker} from './by-pacemaker.ts';
import {placeBySimulator} from './by-simulator.ts';
import {compare, toldIn, type Comparison} from './compare.ts';
import {generateCib} from './generate.ts';

/** A situation in which Pacemaker moves resources for ever has no entry. */
export async function play(seed: number, folder: string): Promise<ReadonlyMap<string, Comparison>> {
  const [path, started] = [join(folder, 'cib.xml'), join(folder, 'started.xml')];
  const cib = generateCib(seed);
  writeFileSync(path, cib);
  const read = await readPacemaker({path, ownNode: 'node1', nodes: null});
  if (!read.ok) throw new Error(read.error);
  const told = toldIn(read.value);
  const results = new Map<string, Comparison>();
  const healthy = await placeByPacemaker(path, started);
  if (healthy === null) return results;
  for (const node of cib.match(/(?<=<node id=")\w+/g)!) {
    const {before, after} = placeBySimulator(read.value, {verb: 'crash', node});
    const theirs = await placeByPacemaker(started, join(folder, 'lost.xml'), node);
    results.set('healthy', compare(healthy, before, told));
    if (theirs !== null) results.set(`without ${node}`, compare(theirs, after, told));
  }
  return results;
}
