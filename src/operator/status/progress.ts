/**
 * The progress of a running start or stop: its step, the elapsed time and the time limit. It is
 * shown while a command waits, and in the status.
 */

import type {InstanceView} from '../../state/view.ts';
import {formatAge} from '../../base/common/duration.ts';
import {stepWords} from '../../base/common/roles.ts';

/**
 * Returns for example `Step 2 of 4: start app#1, 12 s of at most 60 s for all steps.`, or null if
 * no start or stop is running.
 */
export function progressText(instance: InstanceView): string | null {
  const progress = instance.local?.progress ?? null;
  if (instance.local === null || progress === null) return null;
  const {planAgeMs, planBudgetMs} = instance.local;
  const what = stepWords(progress.action, progress.rid);
  const step = `Step ${progress.step} of ${progress.steps}: ${what}`;
  if (planAgeMs === null) return `${step}.`;
  const budget = planBudgetMs === null ? '' : ` of at most ${formatAge(planBudgetMs)}`;
  const settling = progress.phase === 'settling' ? `: ${progress.detail}` : '';
  return `${step}, ${formatAge(planAgeMs)}${budget}${settling}.`;
}
