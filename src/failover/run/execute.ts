/**
 * Carries out one start or stop, step by step. If a start fails, is cancelled, or ends without a
 * clear result, everything that it may have started is stopped again. If a step of a stop fails,
 * the next steps are still run.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {plural} from '../../base/common/plural.ts';
import {all, caught, type Work} from '../../base/common/work.ts';
import {unmetText} from '../conditions.ts';
import {awaitsPrimary, withRefusal, type StepEnd} from '../refused-start.ts';
import {byStage, type Placed} from '../stages.ts';
import type {DriverContext, PlanOutcome, PlanStep, ProbeOutcome, StepOutcome} from '../types.ts';
import {look, startOnce, stopTwice, type StopLimits, type Actor} from './act.ts';
import {Standing} from './still-running.ts';
import {StepReports} from './step-reports.ts';
import {Undo, type Touch} from './undo.ts';
import {actorOf, type Ended, type Execution} from './execution.ts';
import {leaveDown} from './passive-copy.ts';

/** Carries out a start or stop. Never throws, even if a driver throws. */
export function* executePlan(execution: Execution): Work<PlanOutcome> {
  const begunMs = execution.runtime.nowMs();
  const run = new PlanRun(execution);
  const outcome = execution.plan.kind === 'start' ? yield* run.start() : yield* run.stop();
  return {...outcome, durationMs: execution.runtime.nowMs() - begunMs};
}

/**
 * The minimum timeout in ms for the triggers that run after a stop. They run even if the last step
 * has used up its own timeout.
 */
const afterStopMsMin = 1_000;

/** Why a start does not continue. `brief` is a short text for the log. */
type Fault = Required<Pick<StepOutcome, 'detail' | 'brief'>>;

const hung: ProbeOutcome = {state: 'unknown', verifiable: true, broken: true, detail: 'it hangs'};
const hangsNow = ({mayHang}: PlanStep, {code}: ProbeOutcome): boolean =>
  mayHang === true && code === 'timed-out';
const asHung = (step: PlanStep): PlanStep => ({...step, hangs: true});

function isDown({verifiable, state}: ProbeOutcome): boolean {
  return verifiable && state === 'down';
}

class PlanRun {
  readonly #execution: Execution;
  readonly #reports: StepReports;
  readonly #touched = new Map<ResourceId, Touch>();
  readonly #notes: string[] = [];
  /** The resources that this restart has stopped before its first step. */
  readonly #stopped = new Set<ResourceId>();
  /**
   * Set if a trigger (a configured command such as `pre_stop`) could not be killed and might still
   * be running. Holds the error message. Otherwise null.
   */
  #stuck: string | null = null;
  /** True if an earlier step of this stop could not stop everything, so something may still run. */
  #stillRuns = false;
  /** True if a step of this stop has not succeeded although its probe says "down". */
  #isUnconfirmed = false;
  /**
   * Durations from which the timeouts within a stop are computed, ms.
   * - `#beforeMs`: how long the service's `pre` commands took, such as `pre_stop`.
   * - `#lastMs`: how long the most recent step of the stop took.
   */
  #beforeMs = 0;
  #lastMs = 0;

  constructor(execution: Execution) {
    this.#execution = execution;
    this.#reports = new StepReports(execution);
  }

  *start(): Work<Ended> {
    const refused = yield* this.#around('pre');
    if (refused !== null) return yield* this.#undo(refused);
    const standing = yield* this.#stopFollowers();
    if (standing !== null) return yield* this.#undo(standing);
    for (const stage of byStage(this.#execution.plan.steps)) {
      // Start all steps of this stage in parallel, and wait for all of them, even if one fails.
      // Otherwise a slow step could start its resource after the rollback.
      const ends = yield* this.#stage(stage, 'start');
      const failed = ends.flatMap(({step, outcome}) => this.#faultOf(step, outcome) ?? []);
      const [details, briefs] = [failed.map((one) => one.detail), failed.map((one) => one.brief)];
      if (failed.length === 0) continue;
      const isEarly = this.#execution.plan.within && awaitsPrimary(ends);
      const undone = yield* this.#undo(details.join('; '), isEarly ? null : briefs.join('; '));
      return withRefusal(isEarly ? {...undone, awaitsPrimary: true} : undone, ends);
    }
    const fault = yield* this.#around('post');
    if (fault !== null) return yield* this.#undo(fault);
    // A cancelled start is undone, even if all its resources are up.
    if (this.#execution.signal.aborted) return yield* this.#undo('the start was cancelled');
    const count = plural(this.#execution.plan.steps.length, 'resource');
    return {kind: 'done', clean: true, detail: [`${count} started`, ...this.#notes].join('; ')};
  }

  /** Returns why the restart can not go on, or null. */
  *#stopFollowers(): Work<string | null> {
    const {steps, stopsFirst = []} = this.#execution.plan;
    for (const stage of byStage(stopsFirst)) {
      this.#stillRuns = true;
      const placed = stage.map(({step}) => ({
        step,
        index: steps.findIndex(({rid}) => rid === step.rid),
      }));
      for (const {step, outcome} of yield* this.#stage(placed, 'stop')) {
        if (outcome === null) return 'the start was cancelled';
        if (outcome.kind !== 'done') return `${step.rid} could not be stopped: ${outcome.detail}`;
        this.#stopped.add(step.rid);
      }
    }
    return null;
  }

  *stop(): Work<Ended> {
    const failures: string[] = [];
    const standing = new Standing(this.#execution);
    const {steps} = this.#execution.plan;
    // Run the `pre_stop` commands. If one of them can not be killed, the stop counts as failed,
    // because that command may still be using the resources.
    const before = yield* this.#around('pre');
    if (before !== null) failures.push(before);
    for (const stage of byStage(steps)) {
      this.#stillRuns = this.#stuck !== null || standing.lines.length > 0;
      const ends = yield* this.#stage(stage, 'stop');
      for (const {step, outcome} of ends) {
        if (outcome?.kind === 'done') standing.dropInside(step.rid);
        else if (outcome !== null) standing.add(step.rid, outcome.detail);
      }
      const left = ends.filter(({outcome}) => outcome === null).map(({step}) => step.rid);
      if (left.length === 0) continue;
      failures.push(`${left.join(', ')} and all remaining resources (the stop was cancelled)`);
      break;
    }
    const after = yield* this.#around('post');
    failures.push(...standing.lines, ...(after === null ? [] : [after]));
    if (failures.length > 0) {
      const detail = `not stopped: ${failures.join('; ')}`;
      const {signal, log} = this.#execution;
      if (signal.aborted) log({rid: null, line: `'stop' action cancelled: ${detail}`});
      else log({rid: null, level: 'error', line: `'stop' action failed: ${detail}`});
      return {kind: this.#isUnconfirmed ? 'unknown' : 'failed', clean: false, detail};
    }
    const count = plural(steps.length, 'resource');
    return {kind: 'done', clean: true, detail: `${count} stopped`};
  }

  /**
   * Runs the service's triggers: the commands configured to run before (`pre`) or after (`post`) a
   * start or stop of the whole service. Returns an error message if the action must fail, or null.
   * So that triggers do not prolong a stop, they share the timeout of the neighbouring step:
   * - `pre` gets half of the first step's timeout.
   * - `post` gets what the last step has left of its timeout, but at least `afterStopMsMin`.
   */
  *#around(side: 'pre' | 'post'): Work<string | null> {
    const {plan, service, runTriggers, signal, log} = this.#execution;
    const beside = side === 'pre' ? plan.steps[0] : plan.steps.at(-1);
    const hasNone = (service.triggers ?? []).every(({action}) => action !== plan.kind);
    if (runTriggers === undefined || hasNone || plan.within || beside === undefined) return null;
    if (signal.aborted || !plan.whole) return null;
    const deadlineMs = plan.kind === 'stop' ? this.#shareMs(side, beside) : beside.deadlineMs;
    const ofService = (line: string): void => log({rid: null, line});
    const context = {service, epoch: plan.epoch, deadlineMs, signal, log: ofService};
    const begunMs = this.#nowMs();
    const outcome = yield* runTriggers({action: plan.kind, side, context});
    if (side === 'pre') this.#beforeMs = this.#nowMs() - begunMs;
    if (outcome?.lingering === true) this.#stuck = outcome.detail;
    return outcome?.detail ?? null;
  }

  #nowMs(): number {
    return this.#execution.runtime.nowMs();
  }

  #shareMs(side: 'pre' | 'post', beside: PlanStep): number {
    if (side === 'pre') return beside.deadlineMs / 2;
    return Math.max(afterStopMsMin, beside.deadlineMs - this.#lastMs);
  }

  /**
   * Checks the result of one step of a start. Returns null if the start can continue, or the reason
   * to roll it back.
   */
  #faultOf(step: PlanStep, outcome: StepOutcome | null): Fault | null {
    if (outcome === null)
      return {detail: 'the start was cancelled', brief: 'the start was cancelled'};
    if (outcome.kind === 'done') {
      if (outcome.seen?.ailing === true) this.#notes.push(`${step.rid} fails its check`);
      return null;
    }
    if (step.optional && !this.#execution.signal.aborted) {
      this.#notes.push(`optional ${step.rid} did not start: ${outcome.detail}`);
      return null;
    }
    const detail = `${step.rid} could not be started: ${outcome.detail}`;
    return {detail, brief: outcome.brief ?? detail};
  }

  /**
   * Carries out the steps of one stage in parallel. An unexpected error counts as a failed step: a
   * stop continues, and a start is undone.
   */
  *#stage(stage: readonly Placed[], action: 'start' | 'stop'): Work<readonly StepEnd[]> {
    const {runtime} = this.#execution;
    const works = stage.map(({step, index}) =>
      caught<StepOutcome | null>(
        runtime,
        `the ${action} of ${step.rid}`,
        () => (action === 'start' ? this.#startStep(step, index) : this.#stopStep(step, index)),
        (detail) => ({kind: 'unknown', detail, durationMs: 0}),
      ),
    );
    const outcomes = yield* all(runtime, works);
    return outcomes.map((outcome, at) => ({step: stage[at]!.step, outcome}));
  }

  /**
   * Starts one resource. Returns null if the start of the service was cancelled before this step
   * began.
   */
  *#startStep(step: PlanStep, index: number): Work<StepOutcome | null> {
    const {signal} = this.#execution;
    if (signal.aborted) return null;
    const actor = this.#reports.actorOf(step, index, 'start');
    if (actor === null) return this.#reports.missing(step, index);
    this.#reports.begin(step, index, 'start');
    const begunMs = this.#nowMs();
    // What is left of a failed primary has ended in the step of its instance.
    const mayBeLeft = actor.instance === undefined && !this.#stopped.has(step.rid);
    const isHung = mayBeLeft && step.hangs === true;
    const before = isHung ? hung : yield* this.#lookBefore(actor, step, index);
    if (before.unfinished === true && this.#execution.plan.within) {
      return yield* this.#startRest(actor, step, index);
    }
    if (before.state === 'up' && !actor.resource.neutral) {
      // The resource was already up, but a rollback of the whole service's start must stop it too.
      // So add it to `#touched`, the resources that a rollback stops. If only some resources are
      // being started (`within`), a rollback leaves it up.
      if (!this.#execution.plan.within) {
        this.#touched.set(step.rid, {step, certain: true, lingering: false, wasUp: true});
      }
      actor.log(`${actor.driver.label(actor.resource)} is already up`);
      const detail = `already up, start skipped (${before.detail})`;
      return this.#reports.close(step, index, {
        action: 'start',
        outcome: {kind: 'done', detail, durationMs: this.#nowMs() - begunMs},
      });
    }
    // A further start would run beside the process that hangs, once its storage is back.
    const unmet = before.lingering === true ? before.detail : yield* this.#unmet(step);
    if (unmet !== null) {
      const durationMs = this.#nowMs() - begunMs;
      const outcome = {kind: 'failed', detail: unmet, durationMs, untouched: true} as const;
      return this.#reports.close(step, index, {action: 'start', outcome});
    }
    // Starts are blocked for a while after a stall of the daemon. Wait until they are allowed.
    yield* this.#execution.gate.pass();
    if (signal.aborted) {
      const detail = 'cancelled before it began';
      const durationMs = this.#nowMs() - begunMs;
      return this.#reports.close(step, index, {
        action: 'start',
        outcome: {kind: 'failed', detail, durationMs, untouched: true},
      });
    }
    // Add the resource to `#touched` BEFORE starting it, so that a rollback stops it even if its
    // start is interrupted.
    this.#touched.set(step.rid, {step, certain: false, lingering: false, wasUp: false});
    const owesStop = step.owesStop && mayBeLeft;
    const isSilent = mayBeLeft && hangsNow(step, before);
    const hasFailed = before.broken === true || isSilent || (owesStop && isDown(before));
    const outcome =
      (hasFailed ? yield* this.#clearBroken(actor, isSilent ? asHung(step) : step) : null) ??
      (yield* startOnce(actor, step, {
        signal,
        myTurn: () => this.#turnToLook(index),
        ...this.#recordOffer(index),
      }));
    if (outcome.seen?.state === 'up') this.#execution.onSeenUp(step.rid, outcome.seen);
    if (outcome.untouched === true) this.#touched.delete(step.rid);
    else {
      const lingering = outcome.lingering === true;
      const wasUp = outcome.seen?.state === 'up';
      this.#touched.set(step.rid, {step, certain: outcome.kind !== 'unknown', lingering, wasUp});
    }
    return this.#reports.close(step, index, {action: 'start', outcome});
  }

  /** Starts what was added to a running resource. If that fails, the rest of it keeps running. */
  *#startRest(actor: Actor, step: PlanStep, index: number): Work<StepOutcome | null> {
    const {gate, signal} = this.#execution;
    yield* gate.pass();
    if (signal.aborted) return null;
    const run = {signal, myTurn: () => this.#turnToLook(index)};
    const outcome = yield* startOnce({...actor, onlyNew: true}, step, run);
    return this.#reports.close(step, index, {action: 'start', outcome});
  }

  /**
   * After a resource is started, a probe confirms that it is up. This ends when the probe for
   * step `index` is allowed to run. Normally that is at once, because the next step waits for the
   * result. The exception is the last step, if it is alone in its stage: no step waits for its
   * probe, so the queued starts of other services go first.
   */
  *#turnToLook(index: number): Work<void> {
    if (this.#isSoleLastStep(index)) yield* this.#execution.lastLook();
  }

  #isSoleLastStep(index: number): boolean {
    const {steps} = this.#execution.plan;
    return index === steps.length - 1 && steps.at(-2)?.stage !== steps.at(-1)?.stage;
  }

  /**
   * Lets the driver of this step request a record without the former primary, unless a later part
   * of the start could still fail. The former primary must then remain able to take over again.
   */
  #recordOffer(index: number): Pick<DriverContext, 'requestRecord'> {
    const {plan, service, requestRecord} = this.#execution;
    if (plan.awaitsFormerPrimary !== true || !this.#isSoleLastStep(index)) return {};
    const mayStillFail = service.triggers?.some(
      ({action, moment}) => action === 'start' && moment === 'blocking_post',
    );
    return mayStillFail === true ? {} : {requestRecord};
  }

  /**
   * Stops a failed resource before it is started, because leftover processes could prevent the
   * start. Returns null if the start may continue.
   */
  *#clearBroken(actor: Actor, step: PlanStep): Work<StepOutcome | null> {
    actor.log('the check reports this resource as failed; stopping it first');
    const limits = {...step, deadlineMs: actor.resource.stopMs, wasDown: step.owesStop};
    const outcome = yield* stopTwice(actor, limits, this.#execution.signal);
    if (outcome.kind !== 'done') {
      return {
        ...outcome,
        detail:
          'the failed resource must be stopped before it can start, but the stop failed: ' +
          outcome.detail,
      };
    }
    // The daemon may have stalled during the stop. After a stall, `gate` blocks all starts for a
    // while, so wait until it opens again.
    const {gate, signal} = this.#execution;
    yield* gate.pass();
    const detail =
      'the start was cancelled after ha stopped the failed resource; the resource stays stopped';
    return signal.aborted ? {...outcome, kind: 'failed', detail} : null;
  }

  *#stopStep(step: PlanStep, index: number): Work<StepOutcome | null> {
    const {signal, plan} = this.#execution;
    if (signal.aborted) return null;
    const found = this.#reports.actorOf(step, index, 'stop');
    if (found === null) return this.#reports.missing(step, index);
    const actor = {...found, stillRuns: plan.within || this.#stillRuns};
    this.#reports.begin(step, index, 'stop');
    const begunMs = this.#nowMs();
    const before = step.hangs === true ? hung : yield* look(actor, step.probeMs, signal);
    const isGone = isDown(before) && !step.owesStop;
    const limits = this.#limitsOf(hangsNow(step, before) ? asHung(step) : step);
    const ended = isGone
      ? yield* leaveDown(actor, {plan, step, before, signal})
      : yield* stopTwice(actor, {...limits, wasDown: isDown(before)}, signal);
    const outcome = isGone ? {...ended, durationMs: this.#nowMs() - begunMs} : ended;
    this.#isUnconfirmed ||= outcome.kind === 'unknown' && outcome.seen?.state === 'down';
    this.#lastMs = this.#nowMs() - begunMs + this.#spentMs(step);
    return this.#reports.close(step, index, {action: 'stop', outcome});
  }

  #limitsOf(step: PlanStep): StopLimits {
    const {deadlineMs} = step;
    return {...step, deadlineMs: Math.max(deadlineMs / 2, deadlineMs - this.#spentMs(step))};
  }

  /**
   * The `pre_stop` commands have no timeout of their own: their duration is deducted from the
   * timeout of the first stage of the stop. Returns the ms to deduct for this step, which is 0 in
   * later stages.
   */
  #spentMs({stage}: PlanStep): number {
    return stage === this.#execution.plan.steps[0]?.stage ? this.#beforeMs : 0;
  }

  #undo(reason: string, brief: string | null = reason): Work<Ended> {
    const [execution, reports, touched] = [this.#execution, this.#reports, this.#touched];
    const start = {execution, reports, touched, notes: this.#notes, stuck: this.#stuck};
    return new Undo(start).run(reason, brief);
  }

  /**
   * Returns the resource's state before its start. To save time, an existing result is reused in
   * two cases:
   * - The early probe (early-probes.ts) reported something other than "up". An "up" is checked
   *   again, because the resource may have stopped since.
   * - There was no early probe, the last regular probe reported "down", and starting the resource
   *   twice would be harmless.
   */
  *#lookBefore(actor: Actor, step: PlanStep, index: number): Work<ProbeOutcome> {
    const {seenAhead, downAtRest, signal} = this.#execution;
    const ahead = index === 0 ? seenAhead() : null;
    const atRest = actor.driver.startsAgain === true ? downAtRest(step.rid) : null;
    const known = ahead === null ? atRest : yield* ahead;
    if (known !== null && known.state !== 'up') return known;
    return yield* look(actor, step.probeMs, signal);
  }

  /**
   * Probes the resources that this step requires to be in certain states. Returns an error message
   * for the first one in a wrong state, or null if there is none. The state `unknown` always counts
   * as wrong, and so prevents the start.
   */
  *#unmet(step: PlanStep): Work<string | null> {
    for (const {rid, states, probeMs} of step.requires) {
      const actor = actorOf(this.#execution, {rid});
      const seen = actor === null ? null : yield* look(actor, probeMs, this.#execution.signal);
      const state = seen === null ? 'missing' : seen.verifiable ? seen.state : 'unknown';
      const fault = unmetText({rid, states}, state);
      if (fault !== null) return seen === null ? fault : `${fault} (${seen.detail})`;
    }
    return null;
  }
}
