/**
 * Decides whether the stop action must run for a resource that is already down. Normally such a
 * resource is skipped.
 *
 * The exception is a replicated resource whose passive role is not set up yet, such as a DRBD
 * resource that must become secondary after a boot. The stop action sets up that role. This
 * exception applies only when individual resources are stopped, not when the whole service is
 * stopped.
 */

import type {Work} from '../../base/common/work.ts';
import type {ActionPlan, PlanStep, ProbeOutcome, StepOutcome} from '../types.ts';
import {clearLeftovers, look, stopOnce, type Actor} from './act.ts';

interface Found {
  readonly plan: ActionPlan;
  readonly step: PlanStep;
  /** The probe that has found the resource down. */
  readonly before: ProbeOutcome;
  readonly signal: AbortSignal;
}

export function* leaveDown(actor: Actor, found: Found): Work<StepOutcome> {
  const {plan, step, before, signal} = found;
  if (!owes(plan, before)) {
    actor.log(`${actor.driver.label(actor.resource)} is already down`);
    const fault = yield* clearLeftovers(actor, {deadlineMs: step.deadlineMs, signal});
    if (fault !== null) return fault;
    return {kind: 'done', detail: `already down, stop skipped (${before.detail})`, durationMs: 0};
  }
  const outcome = yield* stopOnce(actor, step, signal);
  // `stopOnce` succeeds if the resource is down afterwards. That proves nothing here: the resource
  // was already down, and the stop was only run to prepare its replica. So probe again, and check
  // that the replica is now prepared.
  const isSettled =
    outcome.kind !== 'done' || !owes(plan, yield* look(actor, step.probeMs, signal));
  return isSettled ? outcome : {...outcome, kind: 'failed'};
}

/** True if a resource that is already down still needs its stop action, to prepare its replica. */
export function owes(
  {within, stale}: ActionPlan,
  {adrift, severed, elected}: Pick<ProbeOutcome, 'adrift' | 'severed' | 'elected'>,
): boolean {
  // It answers clients, and would keep the next node from doing so.
  if (elected === true) return true;
  return within && (adrift === true || (stale === true && severed === true));
}
