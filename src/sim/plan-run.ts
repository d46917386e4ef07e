/** One simulated start or stop, from its first step to its result. */

import type {ServiceConfig} from '../config/types.ts';
import {stopTriesMax} from '../failover/plan.ts';
import {withRefusal} from '../failover/refused-start.ts';
import type {StartGate} from '../failover/start-gate.ts';
import type {
  ActionPlan,
  PlanOutcome,
  PlanProgress,
  PlanStep,
  ProbeOutcome,
  StepOutcome,
} from '../failover/types.ts';
import type {ResourceId} from '../kernel/ids.ts';
import {plural} from '../kernel/plural.ts';
import type {Ahead} from './early-probes.ts';
import {look, isLingering} from './probe.ts';
import type {RunnerPorts} from './runner-ports.ts';
import {Signal, callScript, outcomeOf, type Ending} from './script-call.ts';
import {wait, type Work} from './work.ts';

/** The minimum and maximum probe interval, in ms, while a program is starting or stopping. */
const lookMsMin = 10;
const lookMsMax = 1_000;

export interface Job {
  readonly plan: ActionPlan;
  readonly service: ServiceConfig;
  readonly signal: Signal;
  readonly seenAhead: () => Ahead | null;
  readonly downAtRest: (rid: ResourceId) => ProbeOutcome | null;
}

export type Ended = Omit<PlanOutcome, 'durationMs'>;

interface Touch {
  readonly certain: boolean;
  readonly lingering: boolean;
}

export class PlanRun {
  readonly #ports: RunnerPorts;
  readonly #job: Job;
  readonly #touched = new Map<ResourceId, Touch>();

  constructor(ports: RunnerPorts, job: Job) {
    this.#ports = ports;
    this.#job = job;
  }

  run(): Work<Ended> {
    return this.#job.plan.kind === 'start' ? this.#start() : this.#stop();
  }

  *#start(): Work<Ended> {
    const {plan, signal} = this.#job;
    for (const [index, step] of plan.steps.entries()) {
      if (signal.aborted) return yield* this.#undo('it was cancelled');
      const outcome = yield* this.#startStep(step, index);
      if (outcome.kind !== 'done') {
        const ended = yield* this.#undo(`${step.rid} could not be started: ${outcome.detail}`);
        return withRefusal(ended, [{step, outcome}]);
      }
    }
    if (signal.aborted) return yield* this.#undo('it was cancelled');
    return {kind: 'done', clean: true, detail: counted(plan, 'started')};
  }

  *#stop(): Work<Ended> {
    const {plan, signal} = this.#job;
    const failures: string[] = [];
    for (const [index, step] of plan.steps.entries()) {
      if (signal.aborted) {
        failures.push(`${step.rid} and all remaining resources (the stop was cancelled)`);
        break;
      }
      this.#report(step, index, {action: 'stop', phase: 'begin', detail: ''});
      const seen = yield* look(this.#ports, this.#job.service, step);
      const isDown = seen.verifiable && seen.state === 'down' && !step.owesStop;
      const outcome: StepOutcome = isDown
        ? {kind: 'done', detail: 'already down, stop skipped', durationMs: 0}
        : yield* this.#stopTwice(step, step.deadlineMs, signal);
      this.#report(step, index, {action: 'stop', phase: outcome.kind, detail: outcome.detail});
      if (outcome.kind !== 'done') failures.push(`${step.rid}: ${outcome.detail}`);
    }
    if (failures.length === 0) return {kind: 'done', clean: true, detail: counted(plan, 'stopped')};
    return {kind: 'failed', clean: false, detail: `not stopped: ${failures.join('; ')}`};
  }

  *#startStep(step: PlanStep, index: number): Work<StepOutcome> {
    const {signal} = this.#job;
    this.#report(step, index, {action: 'start', phase: 'begin', detail: ''});
    const before = yield* this.#lookBefore(step, index);
    let outcome: StepOutcome;
    if (before.state === 'up') {
      this.#touched.set(step.rid, {certain: true, lingering: false});
      outcome = {kind: 'done', detail: 'already up, start skipped', durationMs: 0};
    } else {
      if (step.owesStop && before.state === 'down') yield* this.#stopTwice(step, 3_000, signal);
      yield* passGate(this.#ports.gate);
      outcome = yield* this.#startDown(step, signal);
    }
    this.#report(step, index, {action: 'start', phase: outcome.kind, detail: outcome.detail});
    return outcome;
  }

  /**
   * Starts a resource whose probe did not report "up". The resource is added to `#touched` BEFORE
   * the start script runs, so that a rollback also stops a resource whose start was interrupted.
   */
  *#startDown(step: PlanStep, signal: Signal): Work<StepOutcome> {
    if (signal.aborted) return {kind: 'failed', detail: 'cancelled before it began', durationMs: 0};
    this.#touched.set(step.rid, {certain: false, lingering: false});
    const outcome = yield* this.#startOnce(step, signal);
    const lingering = outcome.lingering === true;
    if (outcome.untouched === true) this.#touched.delete(step.rid);
    else this.#touched.set(step.rid, {certain: outcome.kind !== 'unknown', lingering});
    return outcome;
  }

  /**
   * Finds out whether a resource is already up, before it is started. To save time, an earlier
   * probe result is reused if there is one. An earlier "up" is not trusted, because the resource
   * may have stopped since then, so the resource is probed again.
   */
  *#lookBefore(step: PlanStep, index: number): Work<ProbeOutcome> {
    const ahead = index === 0 ? this.#job.seenAhead() : null;
    const seen = ahead === null ? this.#job.downAtRest(step.rid) : yield* ahead.answer();
    if (seen !== null && seen.state !== 'up') return seen;
    return yield* look(this.#ports, this.#job.service, step);
  }

  *#startOnce(step: PlanStep, signal: Signal): Work<StepOutcome> {
    const begunMs = this.#ports.life.nowMs();
    const acted = yield* this.#call('start', step, {deadlineMs: step.deadlineMs, signal});
    if (acted.untouched === true || acted.lingering === true) return acted;
    const wanted = acted.kind === 'done' ? 'up' : null;
    const seen = yield* this.#lookUntil(step, {
      wanted,
      dueMs: begunMs + step.deadlineMs,
      signal,
    });
    const detail = `${acted.detail}; ${lookText(seen)}`;
    if (acted.kind !== 'done') return {...acted, detail};
    if (!seen.verifiable || seen.state === 'up') return {...acted, detail};
    return {...acted, kind: seen.state === 'down' ? 'failed' : 'unknown', detail};
  }

  *#stopTwice(step: PlanStep, deadlineMs: number, signal: Signal): Work<StepOutcome> {
    let outcome = yield* this.#stopOnce(step, deadlineMs, signal);
    for (let tries = 1; tries < stopTriesMax; tries += 1) {
      if (outcome.kind === 'done' || outcome.lingering === true || signal.aborted) return outcome;
      const second = yield* this.#stopOnce(step, deadlineMs, signal);
      outcome = {...second, detail: `tried twice: ${second.detail}`};
    }
    return outcome;
  }

  *#stopOnce(step: PlanStep, deadlineMs: number, signal: Signal): Work<StepOutcome> {
    const begunMs = this.#ports.life.nowMs();
    const acted = yield* this.#call('stop', step, {deadlineMs, signal});
    const wanted = acted.kind === 'done' ? 'down' : null;
    const seen = yield* this.#lookUntil(step, {wanted, dueMs: begunMs + deadlineMs, signal});
    const detail = `${acted.detail}; ${lookText(seen)}`;
    if (acted.lingering === true || !seen.verifiable) return {...acted, detail};
    if (seen.state === 'down') return {...acted, kind: 'done', detail};
    return {...acted, kind: seen.state === 'up' ? 'failed' : 'unknown', detail};
  }

  *#undo(reason: string): Work<Ended> {
    const left: string[] = [];
    const isUntouched = this.#touched.size === 0;
    for (const [index, step] of [...this.#job.plan.steps.entries()].toReversed()) {
      const fault = yield* this.#undoStep(step, index);
      if (fault !== null) left.push(`${step.rid}: ${fault}`);
    }
    const clean = left.length === 0;
    const text = clean ? 'undone' : `may still run here: ${left.join('; ')}`;
    const untouched = clean && isUntouched ? ({untouched: true} as const) : {};
    return {kind: 'failed', clean, detail: `${reason}; ${text}`, ...untouched};
  }

  /**
   * Stops a resource to undo its start. Returns null if the resource is then down, otherwise the
   * reason why it may still run.
   */
  *#undoStep(step: PlanStep, index: number): Work<string | null> {
    const {service} = this.#job;
    const touch = this.#touched.get(step.rid);
    if (touch === undefined) {
      const seen = yield* look(this.#ports, service, step);
      if (!seen.verifiable || seen.state === 'down') return null;
    }
    this.#report(step, index, {action: 'undo', phase: 'begin', detail: ''});
    const stopMs = service.resources.find((one) => one.rid === step.rid)?.stopMs ?? 0;
    const outcome = yield* this.#stopTwice(step, stopMs, new Signal());
    this.#report(step, index, {action: 'undo', phase: outcome.kind, detail: outcome.detail});
    if (touch?.lingering === true) return 'its start script can not be killed';
    if (outcome.kind !== 'done') return outcome.detail;
    if (touch === undefined || touch.certain) return null;
    const seen = yield* look(this.#ports, service, step);
    const isDown = seen.verifiable && seen.state === 'down';
    return isDown
      ? null
      : 'the result of its start is unknown. After the rollback, no probe confirmed that the ' +
          `resource is down; ${lookText(seen)}`;
  }

  *#lookUntil(
    step: PlanStep,
    options: {
      readonly wanted: 'up' | 'down' | null;
      readonly dueMs: number;
      readonly signal: Signal;
    },
  ): Work<ProbeOutcome> {
    const {wanted, signal} = options;
    const dueMs = Math.min(options.dueMs, this.#ports.life.nowMs() + this.#settleMs(step));
    let pauseMs = lookMsMin;
    for (;;) {
      const seen = yield* look(this.#ports, this.#job.service, step);
      const isFinal = wanted === null || !seen.verifiable || this.#isLingering(step);
      const isOver = isFinal || seen.state === wanted;
      const leftMs = dueMs - this.#ports.life.nowMs();
      if (isOver || leftMs <= 0 || signal.aborted) return seen;
      const nextMs = Math.min(pauseMs, leftMs);
      yield* wait<void>((resume) => {
        this.#ports.life.later(nextMs, () => resume());
      });
      pauseMs = Math.min(lookMsMax, pauseMs * 2);
    }
  }

  #settleMs(step: PlanStep): number {
    const {resources} = this.#job.service;
    return resources.find((one) => one.rid === step.rid)?.settleMs ?? 0;
  }

  #isLingering(step: PlanStep): boolean {
    const ports = this.#ports;
    return isLingering(ports, ports.resource(this.#job.service.name, step.rid));
  }

  *#call(
    action: 'start' | 'stop',
    step: PlanStep,
    budget: {readonly deadlineMs: number; readonly signal: Signal},
  ): Work<StepOutcome> {
    const {life} = this.#ports;
    const {plan, service} = this.#job;
    const begunMs = life.nowMs();
    this.#ports.onAction(plan, action, step.rid);
    const resource = this.#ports.resource(service.name, step.rid);
    const ended = yield* wait<Ending>((resume) => {
      callScript({life, resource, action, ...budget}, resume);
    });
    if (ended === 'unended') this.#ports.lingering.add(resource);
    return outcomeOf(action, ended, life.nowMs() - begunMs);
  }

  #report(
    step: PlanStep,
    index: number,
    what: Pick<PlanProgress, 'action' | 'phase' | 'detail'>,
  ): void {
    const {id, service, steps} = this.#job.plan;
    this.#ports.onProgress({
      plan: id,
      service,
      rid: step.rid,
      step: index + 1,
      steps: steps.length,
      durationMs: 0,
      ...what,
    });
  }
}

function lookText(seen: ProbeOutcome): string {
  return seen.verifiable ? `probed ${seen.state}` : 'not verified';
}

function counted(plan: ActionPlan, word: string): string {
  return `${plural(plan.steps.length, 'resource')} ${word}`;
}

function* passGate(gate: StartGate): Work<void> {
  if (!gate.isShut) return;
  yield* wait<void>((resume) => gate.onOpen(() => resume()));
}
