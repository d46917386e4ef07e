/** Durations, percentiles, and the row that every benchmark hands to the table. */

import type {CpuInfo} from 'node:os';

/** What a figure of the manual says beside its value. */
interface Published {
  /** How many measurements are behind it. Only a row that says this gets into the manual. */
  readonly runs?: number;
  /** The largest of them, where the value is their median. */
  readonly worst?: number;
  /** The smallest of them. */
  readonly best?: number;
  /** Where the measurement gives up. Beyond it a value is Infinity. */
  readonly limit?: number;
  /** What else the same measurement has found. */
  readonly counts?: Readonly<Record<string, number | boolean>>;
}

/** One measured figure. */
export interface Row extends Published {
  /** What was measured, as `step, tick with a beat`. */
  readonly what: string;
  /** Under which condition, as `256 services`; empty: there is only one. */
  readonly at: string;
  readonly value: number;
  readonly unit: string;
  /** The figure beside something measured in the same run: `0.9 x hmac`. */
  readonly beside: string;
  /** What the figure shall be, as `<= 100 us`; empty: it is for information. */
  readonly target: string;
  /** null where there is no target. */
  readonly met: boolean | null;
}

export interface Spread {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
  readonly count: number;
}

export function spreadOf(samples: readonly number[]): Spread {
  const ordered = samples.toSorted((left, right) => left - right);
  const at = (part: number): number =>
    ordered[Math.min(ordered.length - 1, Math.ceil(part * ordered.length) - 1)] ?? Number.NaN;
  return {p50: at(0.5), p99: at(0.99), max: ordered.at(-1) ?? Number.NaN, count: samples.length};
}

export const medianOf = (samples: readonly number[]): number => spreadOf(samples).p50;

type Cores = readonly Pick<CpuInfo, 'times'>[];

/** How many cores were at work between two answers of `os.cpus()`, on average. */
export function busyCores(before: Cores, after: Cores): number {
  const sum = (cores: Cores, kinds: readonly (keyof CpuInfo['times'])[]): number =>
    cores.flatMap(({times}) => kinds.map((kind) => times[kind])).reduce((all, ms) => all + ms, 0);
  const work = ['user', 'nice', 'sys', 'irq'] as const;
  const workMs = sum(after, work) - sum(before, work);
  const idleMs = sum(after, ['idle']) - sum(before, ['idle']);
  return (after.length * workMs) / (workMs + idleMs);
}

export interface Plain extends Published {
  readonly what: string;
  readonly at?: string;
  readonly value: number;
  readonly unit: string;
  readonly beside?: string;
  /** Highest value that is good. */
  readonly atMost?: number;
}

export function row({what, at = '', value, unit, beside = '', atMost, ...more}: Plain): Row {
  const target = atMost === undefined ? '' : `<= ${atMost} ${unit}`;
  const met = atMost === undefined ? null : value <= atMost;
  return {what, at, value, unit, beside, target, met, ...more};
}

/** A run fails if any of its figures misses a target, whichever part has measured it. */
export const exitCodeOf = (rows: readonly Row[]): number =>
  rows.some(({met}) => met === false) ? 1 : 0;

/** The rows of one benchmark as a Markdown table with aligned columns. */
export function table(rows: readonly Row[]): string {
  const head = ['what', 'at', 'value', 'beside', 'target'];
  const cells = rows.map((one) => [
    one.what,
    one.at,
    `${upTo(one.value, one.limit)} ${one.unit}`,
    one.worst === undefined ? one.beside : `worst of ${one.runs}: ${upTo(one.worst, one.limit)}`,
    one.target === '' ? '' : `${one.target}: ${one.met === true ? 'met' : 'MISSED'}`,
  ]);
  const widths = head.map((title, column) =>
    Math.max(title.length, ...cells.map((line) => line[column]!.length)),
  );
  const line = (texts: readonly string[]): string =>
    `| ${texts.map((text, column) => text.padEnd(widths[column]!)).join(' | ')} |`;
  const rule = `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`;
  return [line(head), rule, ...cells.map(line)].join('\n');
}

/** A value, or that it is beyond the limit of its measurement. */
export function upTo(value: number | null, limit: number | undefined): string {
  const isBeyond = value === null || (limit !== undefined && value > limit);
  return isBeyond ? `over ${figure(limit ?? Number.NaN)}` : figure(value);
}

/** Three digits that mean something. */
export function figure(value: number): string {
  if (!Number.isFinite(value)) return 'none';
  if (value === 0 || Math.abs(value) >= 100) return Math.round(value).toLocaleString('en');
  return String(Number(value.toPrecision(3)));
}

/** Returns the names that an option selects. Without the option, it selects all. */
export function chosen(
  option: string,
  wanted: readonly string[] | null,
  known: readonly string[],
): Set<string> {
  if (wanted?.some((name) => !known.includes(name))) {
    throw new Error(`expected --${option} of ${known.join(', ')}`);
  }
  return new Set(wanted ?? known);
}
