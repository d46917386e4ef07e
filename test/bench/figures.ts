/**
 * docs/figures.json: every measured figure of the README and the manual. With `PUBLISH=1` the
 * benchmark and the recipes write into it; test/docs/figures.test.ts fills the pages from it.
 */

import {readFileSync, renameSync, writeFileSync} from 'node:fs';
import {arch, cpus, release, totalmem} from 'node:os';
import {join} from 'node:path';
import {projectRoot} from '../tidy/files.ts';
import {row, type Row} from './measure.ts';

export interface Figure {
  readonly what: string;
  readonly at: string;
  /** Of several runs the median, unless `what` says otherwise. null: above `limit`. */
  readonly value: number | null;
  readonly best?: number;
  readonly worst?: number | null;
  /** Where the measurement gives up. */
  readonly limit?: number;
  readonly counts?: NonNullable<Row['counts']>;
  readonly unit: string;
  readonly runs: number;
}

/** The figures that one run of a part has measured, and what holds for each of them. */
export interface Part {
  readonly method: string;
  readonly machine: string;
  readonly date: string;
  readonly figures: readonly Figure[];
}

/** By the name of the part. That of a recipe is `recipes/NAME`. */
export type Figures = Readonly<Record<string, Part>>;

const file = join(projectRoot, 'docs/figures.json');

const today = (): string => new Date().toISOString().slice(0, 10);

export const isPublishing = (): boolean => process.env['PUBLISH'] === '1';

export const readFigures = (path = file): Figures =>
  JSON.parse(readFileSync(path, 'utf8')) as Figures;

export function machine(): string {
  const [first] = cpus();
  const memory = `${Math.round(totalmem() / 2 ** 30)} GB`;
  const system = `${process.platform} ${/^[\d.]*/.exec(release())?.[0]} ${arch()}`;
  const cores = `${cpus().length} x ${first?.model ?? 'unknown processor'}`;
  return `${cores}, ${memory}, ${system}, Node ${process.versions.node}`;
}

function stored(value: number): number | null {
  if (Number.isNaN(value)) throw new Error('expected a figure, found that none was measured');
  return Number.isFinite(value) ? Number(value.toFixed(3)) : null;
}

/**
 * Replaces the figures of one part by those of its rows that say their runs. A part that could not
 * run here has no rows, and changes nothing.
 */
export function publish(name: string, method: string, rows: readonly Row[], path = file): void {
  const figures = rows.flatMap((one): Figure[] => {
    const {what, at, value, best, worst, limit, counts, unit, runs} = one;
    if (runs === undefined) return [];
    const more = {
      ...(best !== undefined && {best: stored(best)!}),
      ...(worst !== undefined && {worst: stored(worst)}),
      ...(limit !== undefined && {limit}),
      ...(counts !== undefined && {counts}),
    };
    return [{what, at, value: stored(value), ...more, unit, runs}];
  });
  if (figures.length === 0) return;
  const date = today();
  const all: Figures = {...readFigures(path), [name]: {method, machine: machine(), date, figures}};
  const draft = `${path}.${process.pid}.tmp`;
  writeFileSync(draft, `${JSON.stringify(all, null, 2)}\n`);
  renameSync(draft, path);
}

/** The rows of a part with those of a repeated trial in their place. All must be of one day. */
export function withRepeated(name: string, rows: readonly Row[], path = file): readonly Row[] {
  const part = readFigures(path)[name];
  if (part?.date !== today() || part.machine !== machine()) {
    throw new Error(`expected a whole run of ${name} today on this machine, found none`);
  }
  return part.figures.map(({value, worst, ...rest}) => {
    const again = rows.find(({what, at}) => what === rest.what && at === rest.at);
    const more = worst !== undefined && {worst: worst ?? Infinity};
    return again ?? row({...rest, value: value ?? Infinity, ...more});
  });
}
