/** The resources of a service on this node, for `ha status SVC`. OpenSVC's commands get tree.ts. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {filesRid} from '../../base/common/sync-verbs.ts';
import {dim, pageWidth, strong, type Line, type Piece} from './lines.ts';
import {table} from './table.ts';
import {displayWidth, wrap} from './text.ts';
import {treeOf, type Leaf} from './tree-model.ts';
import {treeTones} from './tree.ts';

/** A disabled resource, and one that was stopped by command, say so in their logs. */
const flagWords = {O: 'optional', E: 'in the container', S: 'runs on every node'};
const widthMin = 30;

export function resourceTable(view: DaemonView, service: ServiceView): readonly Line[] {
  const {avail, sync} = treeOf(view, service).leaves;
  const leaves = [...avail.flatMap((one) => [one, ...one.inside]), ...sync.flatMap(shownCopy)];
  const title: Line = [strong(service.name), `: class ${service.serviceClass}`];
  if (leaves.length === 0) return [title];
  const header = ['resource', `on ${view.node}`, ''];
  const ridWidth = Math.max(...[header[0]!, ...leaves.map(({rid}) => rid)].map(displayWidth));
  const width = Math.max(widthMin, pageWidth - ridWidth - displayWidth(header[1]!) - 4);
  return [title, ...table([header.map(dim), ...leaves.flatMap((one) => rowsOf(one, width))])];
}

/** The files of the service are a row only while they differ between the nodes. */
function shownCopy(leaf: Leaf): readonly Leaf[] {
  if (leaf.rid !== filesRid) return [leaf];
  if (leaf.state === 'up' || leaf.state === 'n/a') return [];
  const label = 'the files of this service differ between the nodes';
  return [{...leaf, rid: 'files', flags: '', state: 'warn', label, logs: []}];
}

function rowsOf(leaf: Leaf, width: number): readonly (readonly Piece[])[] {
  const {rid, flags, state, label, logs} = leaf;
  const notes = Object.entries(flagWords).flatMap(([flag, words]) =>
    flags.includes(flag) ? [words] : [],
  );
  const what = notes.length === 0 ? label : `${label} (${notes.join(', ')})`;
  return [
    [rid, {text: state.replace('stdby ', ''), tone: treeTones[state]}, what],
    ...logs.flatMap((log) => wrap(log, width)).map((text) => ['', '', dim(text)]),
  ];
}
