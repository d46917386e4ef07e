/**
 * The progress of a running start or stop: its step, the elapsed time and the time limit. It is
 * shown while a command waits, and in the status.
 */

import type {InstanceView} from '../../state/view-services.ts';
import type {LocalInstanceView} from '../../state/view-local-instance.ts';
import {formatAge} from '../../base/common/duration.ts';
import {stepWords} from '../../replica/roles.ts';

/**
 * Returns for example `Step 2 of 4: start app#1, 12 s so far (start_timeout 60 s).`, or null if
 * no start or stop is running.
 */
export function progressText(instance: InstanceView): string | null {
  const progress = instance.local?.progress ?? null;
  if (instance.local === null || progress === null) return null;
  const {planAgeMs} = instance.local;
  const what = stepWords(progress.action, progress.rid);
  const step = `Step ${progress.step} of ${progress.steps}: ${what}`;
  if (planAgeMs === null) return `${step}.`;
  const settling = progress.phase === 'settling' ? `: ${progress.detail}` : '';
  const working = progress.phase === 'working' && progress.detail ? `: ${progress.detail}` : '';
  const rest = settling || limitText(instance.local) + working;
  return `${step}, ${formatAge(planAgeMs)} so far${rest}.`;
}

/**
 * Names the key that ends the current step. The limit of the whole action is of no use to one who
 * waits: it counts each probe, each second try and the rollback at their longest.
 */
export function limitText({progress, stepLimitMs}: LocalInstanceView): string {
  if (progress === null || stepLimitMs === undefined) return '';
  return ` (${progress.action === 'start' ? 'start' : 'stop'}_timeout ${formatAge(stepLimitMs)})`;
}
