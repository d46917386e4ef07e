/**
 * Reports each step of an action, and remembers resources with a process that could not be ended.
 */

import type {PlanProgress, PlanStep, StepOutcome} from '../types.ts';
import {lingeringKey, type Actor} from './act.ts';
import {actorOf, type Execution} from './execution.ts';

type Action = PlanProgress['action'];

export class StepReports {
  readonly #execution: Execution;

  constructor(execution: Execution) {
    this.#execution = execution;
  }

  actorOf(step: PlanStep, index: number, action: Action): Actor | null {
    const actor = actorOf(this.#execution, step);
    if (actor === null) return null;
    const onSettling = (detail: string): void =>
      this.#report(step, index, {action, phase: 'settling', detail, durationMs: 0});
    const report = (detail: string): void =>
      this.#report(step, index, {action, phase: 'working', detail, durationMs: 0});
    return {...actor, onSettling, report};
  }

  begin(step: PlanStep, index: number, action: Action): void {
    this.#report(step, index, {action, phase: 'begin', detail: '', durationMs: 0});
  }

  missing(step: PlanStep, index: number): StepOutcome {
    const detail = "this resource is no longer in the service's configuration";
    const outcome: StepOutcome = {kind: 'failed', detail, durationMs: 0, untouched: true};
    return this.close(step, index, {action: step.action, outcome});
  }

  close(
    step: PlanStep,
    index: number,
    ended: {readonly action: Action; readonly outcome: StepOutcome},
  ): StepOutcome {
    const {action, outcome} = ended;
    const {kind: phase, detail, durationMs, seen} = outcome;
    if (outcome.lingering === true) this.#noteLingering(step, outcome);
    const said = {action, phase, detail, durationMs};
    this.#report(step, index, seen === undefined ? said : {...said, seen});
    return outcome;
  }

  #noteLingering(step: PlanStep, {stuckGroup}: StepOutcome): void {
    const {service, lingering} = this.#execution;
    const resource = service.resources.find((one) => one.rid === step.rid);
    if (resource !== undefined) lingering.add(lingeringKey(service, resource), stuckGroup);
  }

  #report(
    step: PlanStep,
    index: number,
    what: Pick<PlanProgress, 'action' | 'phase' | 'detail' | 'durationMs' | 'seen'>,
  ): void {
    const {plan, onProgress} = this.#execution;
    const {id, service, steps} = plan;
    onProgress({plan: id, service, rid: step.rid, step: index + 1, steps: steps.length, ...what});
  }
}
