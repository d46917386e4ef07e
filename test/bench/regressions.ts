/**
 * Compares the figures that have no absolute target with those of the last release. The same code
 * measures both versions in one run, so only the path of `ha` differs between them.
 */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {runCommand} from '../cluster/harness/command.ts';
import {neighbourCommit, joinedVersion} from '../upgrade/version.ts';
import {addressRows} from './growth/addresses.ts';
import {applyBench} from './growth/growth-bench.ts';
import {withActiveNode} from './guard-bench.ts';
import {figure, medianOf, row, type Row} from './measure.ts';
import {idleRows} from './products/idle.ts';
import {reloadBench} from './reload-bench.ts';
import {ha} from './two-daemons.ts';

/** The highest accepted ratio to the release. Times vary much more between runs than memory. */
const tolerance = {time: 1.5, memory: 1.15};
const simulationMsMax = 600_000;

/** Measures the given `ha` once. A lower value must be better in each of the returned rows. */
type Measurement = (program: string) => Promise<readonly Row[]>;

const measurementsOf = (idleMs: number): Readonly<Record<string, Measurement>> => ({
  idle: (program) => withActiveNode({count: 1, program}, (node) => idleRows('', node, idleMs)),
  apply: applyBench,
  simulate: simulatorRows,
  // Only the takeover lacks a target, so the idle phase is skipped.
  addresses: async (program) =>
    (await addressRows(0, program)).filter(({what}) => what === 'takeover'),
  reload: reloadBench,
});

/** `only` names the measurements to run, or is null for all of them. */
export async function regressionsBench(
  only: readonly string[] | null,
  rounds: number,
  idleMs: number,
): Promise<readonly Row[]> {
  const measurements = measurementsOf(idleMs);
  const known = Object.keys(measurements);
  const unknown = only?.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new Error(`expected --commands of ${known.join(', ')}, found ${unknown}`);
  }
  const programs = {release: join(await joinedVersion(neighbourCommit), 'bin/ha'), tree: ha};
  const rows: Row[] = [];
  for (const name of only ?? known) {
    rows.push(
      ...(await compare(name, (version) => measurements[name]!(programs[version]), rounds)),
    );
  }
  return rows;
}

export type Version = 'release' | 'tree';

/** Returns the ratio of the medians for each figure. A missing figure misses its target. */
export async function compare(
  name: string,
  measure: (version: Version) => Promise<readonly Row[]>,
  rounds: number,
): Promise<readonly Row[]> {
  const found: Record<Version, Row[]> = {release: [], tree: []};
  const order: Version[] = ['release', 'tree'];
  for (let round = 0; round < rounds; round += 1) {
    for (const version of order) {
      process.stderr.write(`bench: ${name}, ${version}, round ${round + 1} of ${rounds} ...\n`);
      found[version].push(...(await measure(version)));
    }
    // The versions take turns at going first, so that a drift of the machine affects both.
    order.reverse();
  }
  const figures = new Map([...found.release, ...found.tree].map((one) => [one.what, one]));
  if (figures.size === 0) figures.set(name, row({what: name, value: Number.NaN, unit: ''}));
  return [...figures.values()].map(({what, at, unit}) => {
    const median = (version: Version): number => {
      const values = found[version].filter((one) => one.what === what).map(({value}) => value);
      const isComplete = values.length === rounds && values.every(Number.isFinite);
      return isComplete ? medianOf(values) : Number.NaN;
    };
    const [now, before] = [median('tree'), median('release')];
    const beside = `${figure(now)} against ${figure(before)} ${unit}`;
    const atMost = unit === 'MB' ? tolerance.memory : tolerance.time;
    return row({what, at, value: now / before, unit: 'x the release', beside, atMost});
  });
}

/** Half an hour with partitions. Seeds would give each version different faults to simulate. */
const scenario = `cluster links=2 disks=1
service web class=exclusive
service mail class=exclusive
boot node1
boot node2
${'run 2m\ncut * *>*\nrun 1m\nheal * *>*\n'.repeat(10)}`;

async function simulatorRows(program: string): Promise<readonly Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'ha-bench-'));
  try {
    const file = join(directory, 'scenario.txt');
    writeFileSync(file, scenario);
    const sinceMs = performance.now();
    const argv = [program, 'simulate', file];
    const {code, stdout, stderr} = await runCommand(argv, {deadlineMs: simulationMsMax});
    if (code !== 0) throw new Error(`${argv.join(' ')}: exit ${code}: ${stderr}${stdout}`);
    const value = performance.now() - sinceMs;
    return [row({what: 'ha simulate', at: 'a fixed scenario', value, unit: 'ms'})];
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}
