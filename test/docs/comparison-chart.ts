/** Draws the gaps of the comparison as an SVG bar chart, with one panel for each fault. */

import {measures, type Fault} from '../bench/comparison/names.ts';
import type {Figures} from '../bench/figures.ts';
import {names} from '../bench/products/names.ts';
import {entriesOf, secondsOf, type Entry} from './comparison-parts.ts';

const panels = ['crash', 'panic', 'switchover'] as const;
const px = {labels: 230, panel: 210, bar: 150, top: 34, row: 22, group: 12, legend: 26} as const;
const colors = {ours: '#2f6fb3', theirs: '#b3bac2', ink: '#24292f'} as const;

const text = (x: number, y: number, words: string, more = ''): string =>
  `<text x="${x.toFixed(0)}" y="${y}"${more}>${words}</text>`;

function panel(entries: readonly Entry[], tops: readonly number[], fault: Fault): string[] {
  const left = px.labels + panels.findIndex((one) => one === fault) * px.panel;
  const gaps = entries.map((entry) => entry.figure(fault, measures.gap));
  const longestMs = Math.max(1, ...gaps.map((one) => one?.worst ?? 0));
  const xOf = (ms: number): number => Number((left + (ms / longestMs) * px.bar).toFixed(1));
  const bars = entries.flatMap(({product}, index) => {
    const top = tops[index]!;
    const {value, best, worst} = gaps[index] ?? {};
    if (typeof value !== 'number' || best === undefined || typeof worst !== 'number') {
      return text(left, top + 12, 'no result');
    }
    const fill = product === names.understudy ? colors.ours : colors.theirs;
    return [
      `<path d="M${left} ${top}H${xOf(value)}v16H${left}z" fill="${fill}"/>`,
      `<path d="M${xOf(best)} ${top + 8}H${xOf(worst)}" stroke="${colors.ink}"/>`,
      text(xOf(worst) + 6, top + 12, `${secondsOf(value)} s`),
    ];
  });
  return [text(left, 22, fault, ' font-weight="bold"'), ...bars];
}

export function comparisonChart(figures: Figures): string {
  const entries = entriesOf(figures);
  const titles = [...new Set(entries.map(({title}) => title))];
  const tops = entries.map(
    ({title}, at) => px.top + at * px.row + titles.indexOf(title) * px.group,
  );
  const labels = entries.flatMap(({title, product}, at) => [
    ...(entries[at - 1]?.title === title
      ? []
      : [text(12, tops[at]! + 12, title, ' font-weight="bold"')]),
    text(px.labels - 8, tops[at]! + 12, product, ' text-anchor="end"'),
  ]);
  const [width, height] = [px.labels + panels.length * px.panel, tops.at(-1)! + px.row + px.legend];
  const legend = 'The line spans the shortest and the longest run. Each panel has its own scale.';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img">`,
    '<title>The time for which a client gets no answer</title>',
    `<rect width="${width}" height="${height}" fill="#ffffff"/>`,
    `<g font-family="sans-serif" font-size="12" fill="${colors.ink}">`,
    ...labels,
    ...panels.flatMap((fault) => panel(entries, tops, fault)),
    text(px.labels, height - 10, legend),
    '</g>\n</svg>\n',
  ].join('\n');
}
