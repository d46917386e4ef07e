/**
 * Lists the cluster's problems, worst first, each with one or two commands that resolve it. An
 * alarm from the engine is left out if another entry describes the same problem in more detail.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import {nodeItems} from './abnormal-nodes.ts';
import {readinessItems} from './abnormal-readiness.ts';
import {alarmItem, serviceItems} from './abnormal-services.ts';
import {failbackItems} from './failback.ts';
import {itemLines, withoutRepeats} from './item.ts';
import type {Item} from './item.ts';
import {blank} from './lines.ts';
import type {Line} from './lines.ts';
import {isChosen} from './whereabouts.ts';

/** If there are more than this many items of one kind, they are merged into a single item. */
export const itemsPerKindMax = 3;

const order = {critical: 0, warning: 1, note: 2} as const;

export function abnormal(view: DaemonView): readonly Item[] {
  // A failback that is still to come is no fault, so no alert tells of it.
  const coming = view.services.flatMap(failbackItems).filter(({severity}) => severity === 'note');
  const items = [...patchItems(view), ...gather([...conditions(view), ...coming])];
  return items.sort((a, b) => order[a.severity] - order[b.severity]);
}

/** A patch that has stopped is an alarm instead. */
function patchItems({patch}: DaemonView): readonly Item[] {
  if (patch === undefined || patch.isStopped) return [];
  const {text: title, ageMs} = patch;
  const commands = ['ha patch'];
  return [{kind: 'PATCH', severity: 'note', subject: '', title, ageMs, sentences: [], commands}];
}

/** Returns a separate item for each condition, in no special order. */
export function conditions(view: DaemonView): readonly Item[] {
  const alarms = view.alarms.filter((alarm) => !isChosen(view, alarm)).map(alarmItem);
  const derived = [...nodeItems(view), ...serviceItems(view), ...readinessItems(view)];
  const known = new Set(derived.map((item) => item.kind));
  // If the faulty links are listed individually, hide the `DEGRADED` alarm, which only says how
  // many links are faulty.
  if (known.has('LINK_DOWN') || known.has('LINK_FAULT')) known.add('DEGRADED');
  const isSaid = ({kind, subject}: Item): boolean =>
    subject === ''
      ? known.has(kind)
      : derived.some((item) => item.subject === subject && saysAll(item, kind));
  const others = alarms.filter((alarm) => !isSaid(alarm));
  return [...others, ...derived];
}

/**
 * True if the alarm with this `code` can be hidden because `item` reports the same problem. An item
 * about a failed start or stop also hides the `DOWN` alarm.
 */
function saysAll(item: Item, code: string): boolean {
  const [kind = ''] = item.kind.split(' ');
  return kind === code || (code === 'DOWN' && kind.endsWith('_FAILED'));
}

/** Returns the items as `ha status` shows them below the links, with a blank line before each. */
export function abnormalLines(view: DaemonView): readonly Line[] {
  return withoutRepeats(abnormal(view)).flatMap((item) => [blank, ...itemLines(item)]);
}

/** Merges similar items, so that one fault that affects 200 services is shown only once. */
function gather(items: readonly Item[]): Item[] {
  const kinds = new Map<string, Item[]>();
  for (const item of items) {
    const own = item.subject === '' ? item.title : (item.where ?? '');
    const key = `${item.kind} ${item.severity} ${own}`;
    kinds.set(key, [...(kinds.get(key) ?? []), item]);
  }
  return [...kinds.values()].flatMap((same) =>
    same.length <= itemsPerKindMax ? same : [gathered(same)],
  );
}

function gathered(items: readonly Item[]): Item {
  const [first, ...others] = items as [Item, ...Item[]];
  const names = [...new Set(others.map((item) => item.subject))];
  const shown = names.slice(0, 8).join(', ');
  const rest = names.length > 8 ? ` and ${names.length - 8} more` : '';
  return {
    ...first,
    title: `${items.length} times: ${first.title}`,
    ageMs: null,
    sentences: [`The same applies to ${shown}${rest}.`],
  };
}
