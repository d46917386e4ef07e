/** The parts of the pages that are made from docs/figures.json. */

import {waiting} from '../bench/address/names.ts';
import type {Figure, Figures, Part} from '../bench/figures.ts';
import {figure, upTo} from '../bench/measure.ts';

/** What stands between `<!-- figures: NAME -->` and `<!-- end -->`. */
export interface MadePart {
  readonly page: string;
  readonly name: string;
  readonly text: string;
}

const columnsMax = 100;
const recipes = 'recipes/';
/** They have a section of their own. */
const ownSections = ['keepalived', 'clients', 'patroni', 'hiccups'];

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.join(' | ')} |\n`.replaceAll('|  |', '| |');
  return `${line(head)}|${'---|'.repeat(head.length)}\n${rows.map(line).join('')}\n`;
}

function paragraph(text: string): string {
  const lines = text.match(new RegExp(`\\S.{0,${columnsMax - 1}}(?= |$)`, 'g')) ?? [];
  return `${lines.join('\n')}\n\n`;
}

function sourceOf({machine, date, origin}: Part): string {
  const measured = `Measured ${date === null ? '' : `on ${date} `}with ${machine}.`;
  return origin === undefined ? measured : `${measured} Copied from ${origin}.`;
}

const valueOf = ({value, limit, unit}: Figure): string => `${upTo(value, limit)} ${unit}`;

function withWorst(one: Figure): string {
  const {worst, limit, runs} = one;
  if (runs === null || runs === 1) return valueOf(one);
  const most = worst === undefined ? '' : `worst ${upTo(worst, limit)}, `;
  return `${valueOf(one)} (${most}${runs} runs)`;
}

function sideBySide(part: Part, cell: (one: Figure) => string): string {
  const names = [...new Set(part.figures.map(({what}) => what))];
  const products = [...new Set(['understudy', ...part.figures.map(({at}) => at)])];
  const rows = names.map((name) => [
    name,
    ...products.map((product) => {
      const found = part.figures.find(({what, at}) => what === name && at === product);
      return found === undefined ? '-' : cell(found);
    }),
  ]);
  return table(['median', ...products], rows);
}

/** Each event has two figures: ours, and that of the lone machine. */
function hiccups({figures}: Part): string {
  const rows = [...Map.groupBy(figures, ({what}) => what)].map(([what, pair]) => {
    const ours = pair[0]?.counts ?? {};
    const both = (name: string): string => pair.map(({counts}) => counts?.[name]).join(' / ');
    const said = (name: string): string => (ours[name] === true ? 'yes' : 'no');
    return [
      what,
      pair.map(({value}) => value?.toFixed(1)).join(' / '),
      ...['lost', 'restarts'].map(both),
      String(ours['resets']),
      ...['takeover', 'operator'].map(said),
      ours['met'] === true ? 'met' : '**missed**',
    ];
  });
  const counted = ['lost connections', 'restarts', 'resets', 'takeover', 'operator', 'goal'];
  return table(['event', 'seconds without an answer', ...counted], rows);
}

function readme({keepalived, clients}: Figures): string {
  const what = 'after a takeover: until a waiting TCP client notices';
  const waits = clients!.figures.filter((one) => one.what === waiting.one('IPv4'));
  const figures = [...keepalived!.figures, ...waits.map((one) => ({...one, what}))];
  const sources = new Set([keepalived!, clients!].map(sourceOf));
  return sideBySide({...keepalived!, figures}, valueOf) + paragraph([...sources].join(' '));
}

function parts(all: readonly (readonly [string, Part])[]): string {
  const sources = [...new Set(all.map(([, part]) => sourceOf(part)))];
  const figures = all.flatMap(([name, part]) =>
    part.figures.map((one) => [
      `\`${name}\``,
      one.what,
      one.at,
      valueOf(one),
      one.runs === null ? '' : figure(one.runs),
    ]),
  );
  const methods = all.map(([name, part]) => [
    `\`${name}\``,
    part.method,
    String(sources.indexOf(sourceOf(part)) + 1),
  ]);
  return [
    table(['part', 'what', 'at', 'result', 'runs'], figures),
    table(['part', 'method', 'source'], methods),
    ...sources.map((source, index) => paragraph(`Source ${index + 1}: ${source}`)),
  ].join('');
}

function seconds(ms: number | null | undefined): string {
  const value = (ms ?? Number.NaN) / 1_000;
  return `${Number(value.toFixed(value < 10 ? 1 : 0))} s`;
}

function recipe(part: Part): string {
  const rows = part.figures.map(({what, value, worst, runs}) => {
    if (worst === undefined) return [what, seconds(value)];
    return runs === 1
      ? ['one power cut of the active node', `${seconds(value)}, no write lost`]
      : [`${runs} ${what}`, `median ${seconds(value)}, longest ${seconds(worst)}, no write lost`];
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
  const all = Object.entries(figures);
  const others = all.filter(([name]) => !ownSections.includes(name) && !name.startsWith(recipes));
  return [
    {page: 'README.md', name: 'keepalived', text: readme(figures)},
    ...all
      .filter(([name]) => ownSections.includes(name))
      .map(([name, part]) => {
        const rows = name === 'hiccups' ? hiccups(part) : sideBySide(part, withWorst);
        return {page, name, text: rows + paragraph(`${part.method} ${sourceOf(part)}`)};
      }),
    {page, name: 'parts', text: parts(others)},
    ...all
      .filter(([name]) => name.startsWith(recipes))
      .map(([name, part]) => ({page: `docs/${name}.md`, name, text: recipe(part)})),
  ];
}
