/**
 * Prints the resource tree for OpenSVC's commands, such as `SVC print status`, with exactly its
 * columns: resource id, four flags (Monitored, Disabled, Optional, Encapsulated), state and label.
 * Log lines start with `#` and appear under the label. The additional flags S (standby) and X
 * (stopped by an operator) are shown only if some resource has one of them.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {Line, Tone} from './lines.ts';
import type {TreeState} from './merge.ts';
import {padTo, printable, wrap} from './text.ts';
import {treeOf, type Leaf, type ServiceTree} from './tree-model.ts';

export const treeTones: Readonly<Record<TreeState, Tone>> = {
  'up': 'good',
  'down': 'bad',
  'warn': 'warn',
  'n/a': 'dim',
  'stdby up': 'good',
  'stdby down': 'warn',
};

/** Log lines are wrapped at this column. */
const logColumnMax = 78;
/** The width of the first column, which holds the branch lines of the tree and the resource id. */
const headWidth = 20;
/** The number of flags that are always shown. The flags S and X are added only when needed. */
const shortFlags = 4;

export function tree(view: DaemonView, service: ServiceView): readonly Line[] {
  const {leaves, ...states} = treeOf(view, service);
  const lines = linesOf(leaves);
  const group = (name: string, state: TreeState): Line => lines.columns([name, '', state, '']);
  return [
    [service.name],
    group('overall', states.overall),
    group('|- avail', states.avail),
    ...leaves.avail.flatMap((leaf, index) => lines.of(leaf, '|  ', leaves.avail[index + 1])),
    group('|- sync', states.sync),
    ...leaves.sync.flatMap((leaf, index) => lines.of(leaf, '|  ', leaves.sync[index + 1])),
    group("'- hb", states.hb),
    ...leaves.hb.flatMap((leaf, index) => lines.of(leaf, '   ', leaves.hb[index + 1])),
  ];
}

/** The columns of a line: the branch with the resource id, the flags, the state and the label. */
type Columns = readonly [string, string, TreeState, string];

interface Lines {
  columns(columns: Columns): Line;
  /**
   * Returns the lines of a resource, of its log, and of the resources inside it. `next` is the next
   * resource in the same group, or undefined if there is none.
   */
  of(leaf: Leaf, stem: string, next: Leaf | undefined): readonly Line[];
}

/**
 * Returns the functions that format the rows of the tree. The flags column shows the four flags of
 * OpenSVC 1.x. It is widened for S (standby) and X (stopped by an operator) only if a resource has
 * one of them.
 */
function linesOf(leaves: ServiceTree['leaves']): Lines {
  const isLong = leaves.avail.some(({flags}) => /[^.]/.test(flags.slice(shortFlags)));
  const width = isLong ? shortFlags + 2 : shortFlags;
  const columns = ([head, flags, state, label]: Columns): Line => [
    `${padTo(head, headWidth)} ${padTo(flags.slice(0, width), width)} `,
    {text: padTo(state, 8), tone: treeTones[state]},
    ` ${label}`,
  ];
  const of = (leaf: Leaf, stem: string, next: Leaf | undefined): readonly Line[] => {
    const isLast = next === undefined;
    const below = `${stem}${isLast ? '   ' : '|  '}`;
    const inner = `${stem}|  `;
    const head = `${stem}${isLast ? "'- " : '|- '}${leaf.rid}`;
    return [
      columns([head, leaf.flags, leaf.state, leaf.label]),
      ...leaf.logs.flatMap((log) => logLines(log, below, width)),
      ...leaf.inside.flatMap((one, index) => of(one, inner, leaf.inside[index + 1])),
    ];
  };
  return {columns, of};
}

function logLines(log: string, stem: string, width: number): readonly Line[] {
  const start = padTo(stem, headWidth + 1 + width + 1 + 8 + 1);
  return wrap(log, logColumnMax - start.length - 2).map((line): Line => [
    `${start}# ${printable(line)}`,
  ]);
}
