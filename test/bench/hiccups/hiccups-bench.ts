/** What ordinary events cost the clients of a cluster, and those of one machine without any. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {startCluster} from '../../cluster/harness/cluster.ts';
import {projectRoot} from '../../cluster/harness/node.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {sweepDeadRuns} from '../../cluster/harness/sweep.ts';
import {row, type Row} from '../measure.ts';
import {hiccups, type Hiccup} from './events.ts';
import {lone} from './machine.ts';
import {play} from './play.ts';
import {isHarmless, type Harm} from './verdict.ts';

/** Clusters at a time. They mostly wait. */
const lanes = 4;
const logs = join(projectRoot, 'node_modules/.cache/hiccups');

const say = (text: string): void => void process.stderr.write(`bench: ${text}\n`);

function rowOf(what: string, at: string, {silentMs, ...counts}: Harm): Row {
  const found = Object.entries(counts).filter(([, count]) => Number(count) > 0);
  const beside = found.map(([name, count]) => (count === true ? name : `${name}: ${count}`));
  return row({what, at, value: silentMs / 1_000, unit: 's', beside: beside.join(', '), counts});
}

async function measure(hiccup: Hiccup): Promise<readonly Row[]> {
  const {name, title, smallState = false, moreMsMax = 1_000} = hiccup;
  const nodes = ['node1', 'node2', lone.name];
  const cluster = await startCluster({nodes, disk: 'faulty', smallState});
  const lines: string[] = [];
  const note = (text: string): void => void lines.push(`${new Date().toISOString()} ${text}`);
  try {
    const [ours, alone] = await play(cluster, hiccup, note);
    const met = isHarmless(ours, alone, moreMsMax);
    say(`${name}: ${met ? 'met' : `MISSED, see ${join(logs, name)}.log`}`);
    const target = `lone + ${moreMsMax / 1_000} s`;
    const own = rowOf(title, 'understudy', ours);
    const counts = {...own.counts, met};
    return [{...own, counts, target, met}, rowOf(title, 'lone machine', alone)];
  } finally {
    lines.push(...cluster.nodes.flatMap((node) => node.logs().map(({text}) => text)));
    writeFileSync(join(logs, `${name}.log`), lines.join('\n'));
    for (const {lengthMs} of await cluster.close()) say(`${name}: we stood for ${lengthMs} ms`);
  }
}

/** `names`: only these events. Their rows are then not published, as the others would be lost. */
export async function hiccupsBench(names: readonly string[] | null): Promise<readonly Row[]> {
  const known = hiccups.map(({name}) => name);
  if (names?.some((name) => !known.includes(name))) {
    throw new Error(`expected --events of ${known.join(', ')}`);
  }
  const obstacle = clusterObstacle();
  if (obstacle !== null) {
    say(`no hiccups: ${obstacle}`);
    return [];
  }
  await sweepDeadRuns();
  mkdirSync(logs, {recursive: true});
  const queue = hiccups.filter(({name}) => names?.includes(name) ?? true).entries();
  const rows: (readonly Row[])[] = [];
  const lane = async (): Promise<void> => {
    for (const [index, hiccup] of queue) rows[index] = await measure(hiccup);
  };
  await Promise.all(Array.from({length: lanes}, lane));
  return rows.flat().map((one) => (names === null ? {...one, runs: 1} : one));
}
