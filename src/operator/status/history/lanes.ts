/** Draws the timeline in a terminal: one row for each service, showing which nodes ran it. */

import type {DaemonView} from '../../control/daemon-view.ts';
import {dim, type Line, type Span, type Tone} from '../lines.ts';
import {isPresent} from '../model.ts';
import {clipMiddle, padTo} from '../text.ts';
import {inDrawingOrder, lanesOf, type Activity, type Present, type Stretch} from './stretches.ts';

export interface LaneOptions {
  readonly fromMs: number;
  readonly toMs: number;
  /** The terminal's width, in columns. */
  readonly width: number;
  readonly rowsMax: number;
}

/** Each activity has its own character, so that it can be recognized without colour. */
const fills: Readonly<Record<Activity, {readonly fill: string; readonly tone: Tone}>> = {
  runs: {fill: '=', tone: 'good'},
  changes: {fill: '~', tone: 'warn'},
  failed: {fill: 'x', tone: 'bad'},
  down: {fill: '!', tone: 'bad'},
  unknown: {fill: '?', tone: 'warn'},
};

const nameWidth = 14;
const legend = '= runs  ~ changes  x failed  ! down  ? unknown';

export function presentOf(view: DaemonView): Present {
  const atMs = Date.parse(view.at);
  const gone = view.nodes.filter((node) => !isPresent(node) && node.state !== 'joining');
  return {
    atMs,
    silent: new Map(gone.map(({name, stateAgeMs}) => [name, atMs - stateAgeMs])),
    clones: view.services.flatMap(({name, flex}) => (flex ? name : [])),
    instances: view.services.flatMap(({name: service, instances}) =>
      instances.map(({node, state, stateAgeMs}) => ({
        service,
        node,
        state,
        sinceMs: atMs - stateAgeMs,
      })),
    ),
  };
}

/**
 * Returns the rows of the timeline. Services whose state has changed come first. Returns no lines
 * if nothing is known about the period.
 */
export function laneLines(stretches: readonly Stretch[], options: LaneOptions): readonly Line[] {
  const {fromMs, toMs, width, rowsMax} = options;
  const lanes = lanesOf(stretches.filter((one) => one.toMs > fromMs));
  if (lanes.size === 0) return [];
  const byChange = [...lanes].sort(([, a], [, b]) => Number(b.length > 1) - Number(a.length > 1));
  const shown = byChange.slice(0, rowsMax);
  const columns = width - nameWidth;
  const hours = Math.round((toMs - fromMs) / 3_600_000);
  const rest = lanes.size > shown.length ? `, ${shown.length} of ${lanes.size} services` : '';
  return [
    [dim(`last ${hours} h${rest}`.padEnd(Math.max(0, width - legend.length))), dim(legend)],
    ...shown.map(([service, own]): Line => [
      padTo(clipMiddle(service, nameWidth - 1), nameWidth),
      ...lane(own, {fromMs, toMs, columns}),
    ]),
  ];
}

interface Scale {
  readonly fromMs: number;
  readonly toMs: number;
  readonly columns: number;
}

/**
 * Draws the timeline row of one service. Where periods overlap, a known state hides an unknown one.
 * Otherwise the later period hides the earlier one.
 */
function lane(stretches: readonly Stretch[], {fromMs, toMs, columns}: Scale): readonly Span[] {
  const cells: Span[] = Array.from({length: columns}, () => dim('.'));
  const columnOf = (ms: number): number =>
    Math.round(((Math.max(fromMs, ms) - fromMs) / (toMs - fromMs)) * columns);
  const inOrder = inDrawingOrder(stretches);
  for (const {node, activity, fromMs: begin, toMs: end} of inOrder) {
    const first = Math.min(columns - 1, columnOf(begin));
    const last = Math.max(first + 1, Math.min(columns, columnOf(end)));
    const {fill, tone} = fills[activity];
    const isNamed = activity !== 'changes' && activity !== 'down' && last - first > node.length;
    const text = (isNamed ? node : '').padEnd(last - first, fill);
    for (let at = first; at < last; at += 1) cells[at] = {text: text[at - first]!, tone};
  }
  return cells;
}
