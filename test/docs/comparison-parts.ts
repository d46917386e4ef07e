/** The tables of the comparison with other products, made from docs/figures.json. */

import {faults, measures, partOf, setUps, targets, type Fault} from '../bench/comparison/names.ts';
import type {SetUpName} from '../bench/comparison/names.ts';
import type {Figure, Figures} from '../bench/figures.ts';
import {tableOf} from './made.ts';
import {paragraph} from './paragraph.ts';

/** One product in one set-up, which is one row of a table. */
export interface Entry {
  readonly setUp: SetUpName;
  readonly title: string;
  readonly product: string;
  readonly figure: (fault: Fault, what: string) => Figure | undefined;
}

export function entriesOf(figures: Figures): readonly Entry[] {
  return Object.entries(setUps).flatMap(([setUp, {title, products}]) =>
    products.map((product) => ({
      setUp: setUp as SetUpName,
      title,
      product,
      figure: (fault: Fault, what: string) =>
        figures[partOf(setUp, fault)]?.figures.find(
          (one) => one.at === product && one.what === what,
        ),
    })),
  );
}

export const secondsOf = (ms: number): string =>
  ms === 0 ? '0' : (ms / 1_000).toFixed(ms < 1_000 ? 2 : 1);

function timeText(one: Figure | undefined): string {
  if (one === undefined) return 'not measured';
  if (one.value === null) return 'failed';
  const failed = one.counts?.['failed'];
  return `${secondsOf(one.value)} s${failed === undefined ? '' : `, ${failed} failed`}`;
}

function spreadText(one: Figure | undefined): string {
  const {best, worst} = one ?? {};
  if (best === undefined || typeof worst !== 'number' || worst === 0) return timeText(one);
  return `${timeText(one)} (${secondsOf(best)} to ${secondsOf(worst)})`;
}

/** A median would hide a split brain that occurs only in some runs. */
const worstText = (one: Figure | undefined): string =>
  timeText(one && {...one, value: one.worst ?? null});

function lostText({figure}: Entry): string {
  const counts = faults.flatMap((fault) => figure(fault, measures.lost)?.value ?? []);
  return counts.length === 0 ? '-' : String(counts.reduce((sum, count) => sum + count, 0));
}

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  `${tableOf(`| ${head.join(' | ')} |`, rows)}\n`;

const partsOf = (figures: Figures) =>
  Object.entries(figures).flatMap(([name, part]) => (name.startsWith('comparison/') ? part : []));

const distinct = (texts: readonly string[], joint: string): string =>
  [...new Set(texts)].join(joint);

function sourceText(figures: Figures): string {
  const parts = partsOf(figures);
  if (parts.length === 0) return 'Nothing has been measured yet.';
  const runs = Math.min(...parts.flatMap((part) => part.figures.map((one) => one.runs)));
  const dates = distinct(parts.map(({date}) => date).toSorted(), ' and ');
  const machines = distinct(
    parts.map(({machine}) => machine),
    ', and with ',
  );
  return `Each time is based on at least ${runs} runs, measured on ${dates} with ${machines}.`;
}

export function summaryOf(figures: Figures): string {
  const timed = ['crash', 'panic', 'switchover'] as const;
  const rows = entriesOf(figures).map((entry) => [
    entry.title,
    entry.product,
    ...timed.map((fault) => timeText(entry.figure(fault, measures.gap))),
    worstText(entry.figure('partition', measures.split)),
    worstText(entry.figure('panic', measures.split)),
    lostText(entry),
  ]);
  const splits = ['split brain in a partition', 'split brain after a pause'];
  const head = ['protection', 'product', ...timed, ...splits, 'lost commits'];
  return table(head, rows) + paragraph(sourceText(figures));
}

export function detailsOf(figures: Figures): string {
  const entries = entriesOf(figures);
  const block = (title: string, what: string, own: readonly Fault[]): string =>
    table(
      [title, 'product', ...own],
      entries.map((entry) => [
        entry.title,
        entry.product,
        ...own.map((fault) => spreadText(entry.figure(fault, what))),
      ]),
    );
  const methods = partsOf(figures).map(({method}) => method);
  return (
    block('longest gap', measures.gap, faults) +
    block('split brain', measures.split, ['partition', 'panic']) +
    paragraph(`${distinct(methods, ' ')} ${sourceText(figures)}`.trim())
  );
}

export function targetsOf(figures: Figures): string {
  const bySetUp = Map.groupBy(entriesOf(figures), ({setUp}) => setUp);
  const rows = [...bySetUp].flatMap(([setUp, [ours, theirs]]) =>
    faults.flatMap((fault) => {
      const most = targets[setUp][fault];
      if (most === undefined) return [];
      const [own, peer] = [ours!, theirs!].map((one) => one.figure(fault, measures.gap)?.value);
      const cells = [theirs!.product, fault, `at most ${most}`];
      if (typeof own !== 'number' || typeof peer !== 'number') return [[...cells, 'no result']];
      const verdict = own / peer <= most ? 'met' : '**missed**';
      return [[...cells, `${(own / peer).toFixed(2)}, ${verdict}`]];
    }),
  );
  return table(['compared with', 'fault', 'target', 'result'], rows);
}
