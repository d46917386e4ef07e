/**
 * Adds `refusedBy` to the result of a failed start. This list names the resources that refused to
 * start because of an obstacle, for example because another machine uses their address. When the
 * obstacle has disappeared, the same start may succeed.
 */

import type {PlanOutcome, PlanStep, StepOutcome} from './types.ts';

/** How a step has ended. `outcome` is null if the action was cancelled before the step began. */
export interface StepEnd {
  readonly step: PlanStep;
  readonly outcome: StepOutcome | null;
}

/** True if every step that has failed is a standby that has to wait for its primary. */
export function awaitsPrimary(ends: readonly StepEnd[]): boolean {
  return ends.every(({outcome}) => outcome?.kind === 'done' || outcome?.code === 'awaits-primary');
}

/**
 * Adds `refusedBy` to the result of an unsuccessful start if the start was only refused. A start
 * counts as refused if every unsuccessful step left its resource untouched, and the earlier steps
 * were rolled back cleanly. Optional steps are ignored. `ends` holds the step results of the last
 * stage that ran.
 */
export function withRefusal<Ended extends Omit<PlanOutcome, 'durationMs'>>(
  ended: Ended,
  ends: readonly StepEnd[],
): Ended {
  const failed = ends.filter(({step, outcome}) => outcome?.kind !== 'done' && !step.optional);
  const isRefused = failed.every(({outcome}) => outcome?.untouched === true);
  if (!ended.clean || !isRefused || failed.length === 0) return ended;
  return {...ended, refusedBy: failed.map(({step}) => step.rid)};
}
