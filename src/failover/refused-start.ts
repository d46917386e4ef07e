/**
 * Adds `refusedBy` to the result of a failed start. This list names the resources that refused to
 * start because of an obstacle, for example because another machine uses their address. When the
 * obstacle has disappeared, the same start may succeed.
 */

import type {PlanOutcome, PlanStep, StepOutcome} from './types.ts';

interface End {
  readonly step: PlanStep;
  readonly outcome: StepOutcome | null;
}

/**
 * Adds `refusedBy` to the result if the start was refused rather than failed. That is so if the
 * failed steps changed nothing, and the earlier steps were rolled back cleanly. `ends` holds the
 * step results of the stage in which the start ended.
 */
export function withRefusal<Ended extends Omit<PlanOutcome, 'durationMs'>>(
  ended: Ended,
  ends: readonly End[],
): Ended {
  const failed = ends.filter(({step, outcome}) => outcome?.kind !== 'done' && !step.optional);
  const isRefused = failed.every(({outcome}) => outcome?.untouched === true);
  if (!ended.clean || !isRefused || failed.length === 0) return ended;
  return {...ended, refusedBy: failed.map(({step}) => step.rid)};
}
