/** What a node uses at one moment, and whether that grows over a run. Reads /proc of Linux. */

import {readdirSync, readFileSync, statSync} from 'node:fs';
import {dirname, join} from 'node:path';
import {pidsInGroup} from '../../../src/base/host/process-set.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {figure, medianOf, row, type Row} from '../measure.ts';

export interface Reading {
  /** A node, and one of its programs or folders. */
  readonly of: string;
  readonly unit: string;
  readonly value: number;
  /** It gets a line for each event, so it has no target here. */
  readonly isRecord?: true;
}

export type Sample = readonly Reading[];

/** The last quarter of a run may have so much more than the second one. */
const allowedFactor = 1.1;

/** These parts of the state grow up to a limit that a run does not reach, and then begin anew. */
const records = /^(?:journal|actions|facts(?=-\d+\.log|$))/;

/** It has the faults of the last hour, so it still fills in the second half hour. */
const book = 'alerts.json';

/**
 * The snapshot of the saved state is rewritten about once an hour. It has about 2 kB for each
 * service that runs on the node at that moment, so it may differ between two quarters without
 * growing. Its target is therefore the size that it has when all 50 services run there.
 */
const snapshot = {name: 'facts.json', kilobytesMax: 100} as const;

export function sampleOf(node: ClusterNode): Sample {
  const used = pidsInGroup(dirname(node.processesFile)).flatMap(usageOf);
  const programs = [...Map.groupBy(used, ({name}) => name), ['all processes', used] as const];
  const state = node.path('/var/lib/ha');
  const kindOf = (name: string): string =>
    records.exec(name)?.[0] ?? (name === book || name === snapshot.name ? name : 'other state');
  const sumOf = (names: readonly string[]): number =>
    names.reduce((sum, name) => sum + kilobytesOf(join(state, name)), 0);
  const size = (name: string, value: number) => ({of: `${node.name} ${name}`, unit: 'kB', value});
  return [
    ...programs.flatMap(([name, processes]) =>
      (['MB', 'files', 'threads'] as const).map((unit) => ({
        of: `${node.name} ${name}`,
        unit,
        value: processes.reduce((sum, one) => sum + one[unit], 0),
      })),
    ),
    ...[...Map.groupBy(readdirSync(state), kindOf)].map(([kind, names]) => ({
      ...size(kind, sumOf(names)),
      ...(records.test(kind) && {isRecord: true as const}),
    })),
    size('run directory', kilobytesOf(node.path('/run/ha'))),
    {...size('log', kilobytesOf(join(node.directory, 'logs/daemon.log'))), isRecord: true},
  ];
}

/** Nothing for a process that is not ours, or has just ended. The memory is the private one. */
function usageOf(pid: number) {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    const name = /^Name:\t(ha(?:-.*)?)$/m.exec(status)?.[1];
    if (name === undefined || !status.includes('RssAnon')) return [];
    const field = (key: string) => Number(new RegExp(`^${key}:\\s+(\\d+)`, 'm').exec(status)![1]);
    const files = readdirSync(`/proc/${pid}/fd`).length;
    const MB = (field('RssAnon') + field('VmSwap')) / 1_024;
    return [{name, MB, files, threads: field('Threads')}];
  } catch {
    return [];
  }
}

function kilobytesOf(path: string): number {
  const found = statSync(path, {throwIfNoEntry: false});
  if (found?.isDirectory() !== true) return (found?.size ?? 0) / 1_024;
  return readdirSync(path).reduce((sum, name) => sum + kilobytesOf(join(path, name)), 0);
}

export function lineOf(sample: Sample): string {
  const parts = [...Map.groupBy(sample, ({of}) => of)].map(([of, readings]) => {
    const values = readings.map(({value, unit}) => `${figure(value)} ${unit}`);
    return `${of.replace(/^\S+ /, '')} ${values.join(' ')}`;
  });
  return parts.join('; ');
}

/**
 * The medians of the last quarter beside those of the second one. A program that runs only now and
 * then counts in the sum of all processes.
 */
export function compared(samples: readonly Sample[]): readonly Row[] {
  const length = Math.floor(samples.length / 4);
  const [second, third] = [1, 2].map((at) => samples.slice(at * length, (at + 1) * length));
  const late = samples.slice(-length);
  const keyOf = ({of, unit}: Reading): string => `${of} ${unit}`;
  const medianIn = (part: readonly Sample[], key: string): number =>
    medianOf(part.map((sample) => sample.find((one) => keyOf(one) === key)?.value ?? 0));
  const all = new Map(samples.flat().map((one) => [keyOf(one), one]));
  return [...all].flatMap(([key, {of, unit, isRecord}]) => {
    const [which, early] = of.endsWith(book) ? ['third', third!] : ['second', second!];
    const [before, value] = [medianIn(early, key), medianIn(late, key)];
    if (before === 0 && value === 0) return [];
    const beside = `${figure(before)} in the ${which} quarter`;
    const atMost = of.endsWith(snapshot.name) ? snapshot.kilobytesMax : before * allowedFactor;
    const target = isRecord ? {} : {atMost: Number(atMost.toPrecision(4))};
    return [row({what: of, at: 'last quarter', value, unit, beside, ...target})];
  });
}
