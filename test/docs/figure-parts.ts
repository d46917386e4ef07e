/** The parts of the pages that are made from docs/figures.json. */

import type {Figure, Figures, Part} from '../bench/figures.ts';
import {upTo} from '../bench/measure.ts';
import {names} from '../bench/products/names.ts';
import {detailsOf, summaryOf, targetsOf} from './comparison-parts.ts';
import {paragraph} from './paragraph.ts';
import {placeOf} from './recipes.ts';

/** What stands between `<!-- figures: NAME -->` and `<!-- end -->`. */
export interface MadePart {
  readonly page: string;
  readonly name: string;
  readonly text: string;
}

const recipes = 'recipes/';
const unmeasured = 'Not measured yet. `npm run bench -- hiccups` measures it.\n\n';
const ofServer = [names.understudy, names.keepalived, names.pacemaker];
const ofDatabase = [names.postgresql, names.patroni];

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.join(' | ')} |\n`.replaceAll('|  |', '| |');
  return `${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}\n`;
}

const sourceOf = ({machine, date}: Part): string => `Measured on ${date} with ${machine}.`;

const valueOf = ({value, limit, unit}: Figure): string =>
  value === null && limit === undefined ? 'failed' : `${upTo(value, limit)} ${unit}`;

function withWorst(one: Figure): string {
  const {worst, limit, runs} = one;
  if (runs === 1) return valueOf(one);
  const longest = worst === null && limit === undefined ? 'failed' : upTo(worst ?? null, limit);
  const most = worst === undefined ? '' : `worst ${longest}, `;
  return `${valueOf(one)} (${most}${runs} runs)`;
}

/** A row for each thing that one of these products has a figure of. */
function sideBySide(
  [corner, ...products]: readonly string[],
  figures: readonly Figure[],
  cell: (one: Figure) => string,
): string {
  const own = figures.filter(({at}) => products.includes(at));
  const rows = [...Map.groupBy(own, ({what}) => what)].map(([what, all]) => [
    what,
    ...products.map((product) => {
      const found = all.find(({at}) => at === product);
      return found === undefined ? '-' : cell(found);
    }),
  ]);
  return table([corner!, ...products], rows);
}

const isEvent = ({counts}: Figure): boolean => counts !== undefined;
const has = ({counts}: Figure, name: string): boolean => Number(counts?.[name] ?? 0) > 0;

function harmOf(one: Figure): string {
  if (has(one, 'failed')) return 'failed';
  const isMoved = has(one, 'takeover');
  const words = {
    'moved': isMoved,
    'restart': !isMoved && has(one, 'restarts'),
    'cut': !isMoved && has(one, 'lost'),
    'reset': has(one, 'resets'),
    'operator': has(one, 'operator'),
    'unsafe': has(one, 'unsafe'),
    '**missed**': one.counts?.['met'] === false,
  };
  const said = Object.entries(words).flatMap(([word, applies]) => (applies ? [word] : []));
  return [one.value?.toFixed(1) ?? 'no service', ...said].join(', ');
}

function benchmarks({hiccups, clients}: Figures): Readonly<Record<string, string>> {
  const method = (part: Part): string => paragraph(`${part.method} ${sourceOf(part)}`);
  const waiting =
    sideBySide(['median', names.understudy, names.keepalived], clients!.figures, withWorst) +
    method(clients!);
  if (hiccups === undefined) {
    return {idle: unmeasured, hiccups: unmeasured, patroni: unmeasured, clients: waiting};
  }
  const events = hiccups.figures.filter(isEvent);
  const costs = hiccups.figures.filter((one) => !isEvent(one));
  const corner = 'seconds without an answer';
  return {
    idle: sideBySide(['', ...ofServer, ...ofDatabase], costs, withWorst),
    hiccups: sideBySide([corner, ...ofServer, names.lone], events, harmOf) + method(hiccups),
    patroni: sideBySide([corner, ...ofDatabase], events, harmOf),
    clients: waiting,
  };
}

function seconds(ms: number | null | undefined): string {
  const value = (ms ?? Number.NaN) / 1_000;
  return `${Number(value.toFixed(value < 10 ? 1 : 0))} s`;
}

function recipe(part: Part): string {
  const rows = part.figures.map((one) => {
    const {what, value, worst, runs} = one;
    if (worst === undefined) return [what, seconds(value)];
    // A run that loses a write publishes nothing, but a client that only reads cannot lose one.
    const writes = has(one, 'verifiedWrites') ? ', no write lost' : '';
    return runs === 1
      ? ['one power cut of the active node', `${seconds(value)}${writes}`]
      : [`${runs} ${what}`, `median ${seconds(value)}, longest ${seconds(worst)}${writes}`];
  });
  return table(['', 'longest time without an answer'], rows) + paragraph(sourceOf(part));
}

/** The gap after a power cut, for the list of the recipes. */
export function gapOf(figures: Figures, name: string): string {
  const cuts = figures[recipes + name]?.figures.find(({worst}) => worst !== undefined);
  return cuts === undefined ? '-' : seconds(cuts.value);
}

export function madeParts(figures: Figures): readonly MadePart[] {
  const page = 'docs/benchmarks.md';
  return [
    {page: 'README.md', name: 'comparison', text: summaryOf(figures)},
    {page, name: 'comparison', text: detailsOf(figures)},
    {page, name: 'targets', text: targetsOf(figures)},
    ...Object.entries(benchmarks(figures)).map(([name, text]) => ({page, name, text})),
    ...Object.entries(figures)
      .filter(([name]) => name.startsWith(recipes))
      .map(([name, part]) => ({
        page: placeOf(name.slice(recipes.length)).split('#')[0]!,
        name,
        text: recipe(part),
      })),
  ];
}
