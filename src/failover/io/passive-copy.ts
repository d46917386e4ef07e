/**
 * Decides whether a resource that is already down still needs its stop action. A stop of the whole
 * service skips such a resource. A stop of individual resources runs the action if the resource is
 * not set up as a passive replica yet. For example, after a boot the stop action makes a DRBD
 * resource secondary.
 */

import type {ActionPlan, PlanStep, ProbeOutcome, StepOutcome} from '../types.ts';
import {look, stopOnce, type Actor} from './act.ts';

interface Found {
  readonly plan: ActionPlan;
  readonly step: PlanStep;
  /** The probe that has found the resource down. */
  readonly before: ProbeOutcome;
  readonly signal: AbortSignal;
}

export async function leaveDown(actor: Actor, found: Found): Promise<StepOutcome> {
  const {plan, step, before, signal} = found;
  if (!owes(plan, before)) {
    actor.log(`${actor.driver.label(actor.resource)} is already down`);
    return {kind: 'done', detail: `already down, stop skipped (${before.detail})`, durationMs: 0};
  }
  const outcome = await stopOnce(actor, step, signal);
  // The resource was already down, so `down` does not prove that the stop action worked. Probe
  // again to see whether it is now set up as a passive replica.
  const isSettled = outcome.kind !== 'done' || !owes(plan, await look(actor, step.probeMs, signal));
  return isSettled ? outcome : {...outcome, kind: 'failed'};
}

/** True if a resource that is already down still needs its stop action, to prepare its replica. */
export function owes(
  {within, stale}: ActionPlan,
  {adrift, severed}: Pick<ProbeOutcome, 'adrift' | 'severed'>,
): boolean {
  return within && (adrift === true || (stale === true && severed === true));
}
