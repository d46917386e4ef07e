/**
 * Plots a replica's age over the last days, for a terminal or as SVG. Both plots also show the
 * maximum allowed age.
 */

import {formatAge, formatDuration} from '../../base/common/duration.ts';
import {lagSteps, type LagStep, type LagTrace} from '../../base/common/lag-trace.ts';
import {blank, dim, type Line, type Span} from './lines.ts';

const rowCount = 5;
const stepsMax = 60;
/** Bar characters, from empty to full in steps of one eighth. */
const blocks = ' ▁▂▃▄▅▆▇█';
const plainBlocks = ' ...:::##';

export interface PlotOptions {
  readonly nowMs: number;
  /** True if the terminal can show only ASCII characters. */
  readonly plain: boolean;
}

const seen = (steps: readonly LagStep[]): readonly number[] =>
  steps.flatMap(({worstMs}) => (worstMs === null ? [] : [worstMs]));

const titleOf = ({service, rid, node}: LagTrace): string => `${rid} of ${service} on ${node}`;

/** Plots one replica's age for a terminal. Returns no lines if there is no data yet. */
export function lagPlot(trace: LagTrace, {nowMs, plain}: PlotOptions): readonly Line[] {
  const steps = lagSteps(trace.hours, {nowMs, stepsMax});
  const [first] = steps;
  if (first === undefined) return [];
  const {maxMs} = trace;
  const worstMs = Math.max(...seen(steps));
  const topMs = Math.max(worstMs, maxMs, 1);
  const limitRow = Math.min(rowCount - 1, Math.floor((maxMs / topMs) * rowCount));
  const rows = Array.from({length: rowCount}, (_, index): Line => {
    const row = rowCount - 1 - index;
    const label = row === limitRow ? formatDuration(maxMs) : row === rowCount - 1 ? 'older' : '';
    const cells = steps.map((step) => cell(step, {row, topMs, maxMs, limitRow, plain}));
    return [dim(`${label.padStart(9)} |`), ...joined(cells)];
  });
  const ago = `${formatAge(nowMs - first.fromMs)} ago`;
  const axis = ago.padEnd(Math.max(ago.length + 1, steps.length - 3));
  const worst = `highest age ${formatAge(worstMs)}, limit ${formatDuration(maxMs)}`;
  return [blank, [`${titleOf(trace)}: ${worst}`], ...rows, [dim(`${' '.repeat(11)}${axis}now`)]];
}

interface CellFacts {
  readonly row: number;
  readonly topMs: number;
  readonly maxMs: number;
  readonly limitRow: number;
  readonly plain: boolean;
}

function cell({worstMs}: LagStep, {row, topMs, maxMs, limitRow, plain}: CellFacts): Span {
  const height = worstMs === null ? 0 : (worstMs / topMs) * rowCount - row;
  // Give every known value a bar of at least one eighth of a row, so that it stays visible.
  const least = row === 0 && worstMs !== null ? 1 : 0;
  const eighths = Math.min(8, Math.max(least, Math.round(height * 8)));
  const text = (plain ? plainBlocks : blocks)[eighths]!;
  if (eighths === 0 || text === ' ') return dim(row === limitRow ? '-' : ' ');
  return {text, tone: worstMs! > maxMs ? 'bad' : 'good'};
}

/** Merges neighbouring cells of the same colour into one span. */
function joined(cells: readonly Span[]): readonly Span[] {
  const pieces: Span[] = [];
  for (const {text, tone} of cells) {
    const last = pieces.at(-1);
    if (last?.tone === tone) pieces[pieces.length - 1] = {text: last.text + text, tone};
    else pieces.push({text, tone});
  }
  return pieces;
}

const width = 760;
const panelHeight = 150;
const plot = {left: 70, top: 34, width: 670, height: 86} as const;

/** Plots the age of all replicas in one self-contained SVG image. */
export function lagSvg(traces: readonly LagTrace[], nowMs: number): string {
  const panels = traces.map((trace, index) => panel(trace, {nowMs, top: index * panelHeight}));
  const height = Math.max(1, traces.length) * panelHeight;
  const style = [
    'text{font:12px sans-serif;fill:#333}',
    '.lag{fill:#4a90c2}',
    '.late{fill:#c0392b}',
    '.limit{stroke:#333;stroke-dasharray:4 3}',
    '.axis{stroke:#999}',
  ];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" role="img">`,
    '<title>Age of the copies</title>',
    `<style>${style.join('')}</style>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...panels,
    '</svg>',
    '',
  ].join('\n');
}

function panel(
  trace: LagTrace,
  {nowMs, top}: {readonly nowMs: number; readonly top: number},
): string {
  const steps = lagSteps(trace.hours, {nowMs, stepsMax: 168});
  const topMs = Math.max(trace.maxMs, 1, ...seen(steps)) * 1.05;
  const barWidth = plot.width / Math.max(1, steps.length);
  const bottom = plot.top + plot.height;
  const yOf = (ms: number): number => bottom - (ms / topMs) * plot.height;
  const bars = steps.flatMap(({fromMs, worstMs}, index) => {
    if (worstMs === null) return [];
    const [x, y] = [plot.left + index * barWidth, yOf(worstMs)];
    const size = `width="${round(barWidth * 0.9)}" height="${round(Math.max(0.5, bottom - y))}"`;
    const kind = worstMs > trace.maxMs ? 'late' : 'lag';
    const about = `${new Date(fromMs).toISOString().slice(0, 16)}Z: ${formatAge(worstMs)}`;
    const title = `<title>${about}</title>`;
    return [`<rect class="${kind}" x="${round(x)}" y="${round(y)}" ${size}>${title}</rect>`];
  });
  const limitY = round(yOf(trace.maxMs));
  const right = plot.left + plot.width;
  const [first] = steps;
  const since = first === undefined ? 'no copy yet' : `${formatAge(nowMs - first.fromMs)} ago`;
  const limit = formatDuration(trace.maxMs);
  return [
    `<g transform="translate(0 ${top})">`,
    `<text x="${plot.left}" y="20">${escaped(titleOf(trace))}</text>`,
    ...bars,
    `<line class="axis" x1="${plot.left}" x2="${right}" y1="${bottom}" y2="${bottom}"/>`,
    `<line class="limit" x1="${plot.left}" x2="${right}" y1="${limitY}" y2="${limitY}"/>`,
    `<text x="${plot.left - 6}" y="${limitY + 4}" text-anchor="end">${limit}</text>`,
    `<text x="${plot.left}" y="${bottom + 16}">${since}</text>`,
    `<text x="${right}" y="${bottom + 16}" text-anchor="end">now</text>`,
    '</g>',
  ].join('\n');
}

const round = (value: number): number => Math.round(value * 10) / 10;

const entities: Readonly<Record<string, string>> = {'&': '&amp;', '<': '&lt;', '>': '&gt;'};

const escaped = (text: string): string =>
  text.replaceAll(/[&<>]/g, (character) => entities[character]!);
