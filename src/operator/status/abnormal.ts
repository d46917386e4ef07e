/** The problems as `ha status` prints them: similar ones merged, and with notes on planned work. */

import {someOf} from '../../base/common/plural.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {interruptionBy, workItems} from './advice.ts';
import {failbackItems} from './failback.ts';
import {bySeverity, itemLines, withoutRepeats, type Item} from './item.ts';
import {blank, type Line} from './lines.ts';
import {problemOf, problemsOf, type Problem} from './problems.ts';

/** If there are more than this many items of one kind, they are merged into a single item. */
export const itemsPerKindMax = 3;

export interface Shown extends Problem {
  /** All problems that this item stands for. */
  readonly ids: readonly string[];
}

export function abnormal(view: DaemonView): readonly Shown[] {
  const problems = problemsOf(view);
  // A failback that is still to come is no problem, and neither is a patch or an order.
  const coming = view.services.flatMap(failbackItems).filter(({code}) => code === 'FAILBACK');
  const implied = problems.filter(({isImplied}) => isImplied);
  const impliedBy = ({code, service}: Problem): readonly Problem[] =>
    ['START_FAILED', 'STOP_FAILED', 'FROZEN'].includes(code)
      ? implied.filter((one) => one.service === service)
      : [];
  const shown = [
    ...patchItems(view).map((item) => problemOf(item, null)),
    ...workItems(view).map((item) => problemOf(item, item.subject || null)),
    ...problems.filter(({isImplied}) => isImplied !== true),
    ...coming.map((item) => problemOf(item, item.subject)),
  ].map((one) => ({...one, ids: [one, ...impliedBy(one)].map(({id}) => id)}));
  return gather(shown).sort(bySeverity);
}

/** A patch that has stopped is an alarm instead. */
function patchItems({patch}: DaemonView): readonly Item[] {
  if (patch === undefined || patch.isStopped) return [];
  const {text: title, ageMs} = patch;
  const commands = ['ha patch'];
  return [{code: 'PATCH', subject: '', title, ageMs, sentences: [], commands}];
}

/** Returns the items as `ha status` shows them below the links, with a blank line before each. */
export function abnormalLines(view: DaemonView): readonly Line[] {
  return problemLines(view, abnormal(view));
}

export function problemLines(view: DaemonView, items: readonly Problem[]): readonly Line[] {
  const harmOf = (command: string) => interruptionBy(view, command);
  return withoutRepeats(items).flatMap((item) => [blank, ...itemLines(item, harmOf)]);
}

/** Merges similar items, so that one fault that affects 200 services is shown only once. */
function gather(items: readonly Shown[]): Shown[] {
  const kinds = new Map<string, Shown[]>();
  for (const item of items) {
    const own = item.subject === '' ? item.title : (item.where ?? '');
    const key = `${item.code} ${item.variant} ${item.severity} ${own}`;
    kinds.set(key, [...(kinds.get(key) ?? []), item]);
  }
  return [...kinds.values()].flatMap((same) =>
    same.length <= itemsPerKindMax ? same : [gathered(same)],
  );
}

function gathered(items: readonly Shown[]): Shown {
  const [first, ...others] = items as [Shown, ...Shown[]];
  const names = [...new Set(others.map((item) => item.subject))];
  return {
    ...first,
    ids: [...new Set(items.flatMap(({ids}) => ids))],
    title: `${items.length} times: ${first.title}`,
    ageMs: null,
    sentences: [`The same applies to ${someOf(names, 8)}.`],
  };
}
