/** Undoes a start that has failed, was cancelled, or has ended without a clear result. */

import type {ResourceId} from '../../base/common/ids.ts';
import {all, type Work} from '../../base/common/work.ts';
import {byStage, type Placed} from '../stages.ts';
import type {PlanStep} from '../types.ts';
import {clearLeftovers, look, lookText, stopTwice, type Actor} from './act.ts';
import type {Ended, Execution} from './execution.ts';
import {Standing} from './still-running.ts';
import type {StepReports} from './step-reports.ts';
import {mayLiveUnseen} from '../plan.ts';

/** A resource that the start has handled, with what the rollback must know about it. */
export interface Touch {
  readonly step: PlanStep;
  /**
   * False if the result of the resource's start was `unknown`. The rollback then only counts as
   * successful if a probe confirms that the resource is down.
   */
  readonly certain: boolean;
  readonly lingering: boolean;
  /** True if a probe has found it up. Otherwise "down" does not confirm a stop that times out. */
  readonly wasUp: boolean;
}

/** A start that did not succeed, with the steps that it has done. */
export interface BrokenStart {
  readonly execution: Execution;
  readonly reports: StepReports;
  readonly touched: ReadonlyMap<ResourceId, Touch>;
  /**
   * Messages about optional resources that could not be started. The result of the start includes
   * these messages.
   */
  readonly notes: readonly string[];
  /**
   * Set if a trigger (a command such as `pre_start`) could not be killed and may still be running.
   * Holds the error message. Otherwise null.
   */
  readonly stuck: string | null;
}

/** Standby resources stay up, and so do those that another service holds. */
const isUndone = ({standby, isShared}: PlanStep): boolean => !standby && isShared !== true;

export class Undo {
  readonly #start: BrokenStart;
  /** True if a stop has not succeeded although its probe says "down". */
  #isUnconfirmed = false;

  constructor(start: BrokenStart) {
    this.#start = start;
  }

  /**
   * Rolls the start back: stops all of the service's resources in reverse order, except standby
   * resources. This includes resources that were already up, because another node may take the
   * service over. A start of individual resources (`plan.within`) differs in two ways:
   * - Resources that were already up stay up.
   * - If it was cancelled, nothing is stopped, because an action on the whole service follows.
   *
   * `brief` is the error to log, or null if the start has only come too early.
   */
  *run(reason: string, brief: string | null): Work<Ended> {
    const {notes, stuck} = this.#start;
    const {runtime, log} = this.#start.execution;
    const {steps, others, within} = this.#start.execution.plan;
    const isLeft = within && this.#start.execution.signal.aborted;
    const rids = steps.map(({rid}) => rid).join(', ');
    if (isLeft) log({rid: null, line: `the start of ${rids} was cancelled`});
    else if (brief !== null) this.#logFailure(brief);
    const every = [...steps, ...others].toSorted((one, other) => one.stage - other.stage);
    const standing = new Standing(this.#start.execution);
    const undone: string[] = [];
    for (const stage of isLeft ? [] : byStage(every).toReversed()) {
      const mine = stage.filter(({step}) => isUndone(step)).toReversed();
      const stillRuns = within || stuck !== null || standing.lines.length > 0;
      const stops = mine.map((one) => this.#undoStep(one, stillRuns));
      for (const [at, fault] of (yield* all(runtime, stops)).entries()) {
        const {step} = mine[at]!;
        if (fault === '') undone.push(step.rid);
        else if (fault !== null) standing.add(step.rid, fault);
        if (fault === '') standing.dropInside(step.rid);
      }
    }
    const left = [...standing.lines, ...(stuck === null ? [] : [stuck])];
    const clean = left.length === 0;
    const undoText =
      undone.length === 0 ? 'nothing had to be undone' : `undone: ${undone.join(', ')}`;
    const text = clean ? undoText : `may still run here: ${left.join('; ')}`;
    const detail = [reason, ...notes, text].join('; ');
    return {
      kind: this.#isUnconfirmed && !clean ? 'unknown' : 'failed',
      clean,
      detail,
      ...(clean && undone.length === 0 ? {untouched: true} : {}),
    };
  }

  /** Logs the failure of a start with the same texts as OpenSVC. */
  #logFailure(brief: string): void {
    const {log} = this.#start.execution;
    const line = `'start' action stopped on execution error: ${brief}`;
    log({rid: null, level: 'error', line});
    const touched = [...this.#start.touched.values()].filter(({step}) => isUndone(step));
    const rids = touched.map(({step}) => step.rid).join(', ');
    const nothing = 'skip rollback start: no resource activated';
    log({rid: null, line: rids === '' ? nothing : `trying to rollback start on ${rids}`});
  }

  /**
   * Rolls back one step by stopping its resource. Returns:
   * - null if there was nothing to stop,
   * - an empty string if the resource has been stopped,
   * - otherwise the reason why the resource may still be running.
   */
  *#undoStep({step, index}: Placed, stillRuns: boolean): Work<string | null> {
    const found = this.#start.reports.actorOf(step, index, 'undo');
    if (found === null) return null;
    const actor = {...found, stillRuns};
    // An undo is never cancelled. Each of its calls has its own time limit.
    const {signal} = new AbortController();
    const touch = this.#start.touched.get(step.rid);
    if (touch === undefined && this.#start.execution.plan.within) return null;
    if (touch === undefined) {
      const seen = yield* look(actor, step.probeMs, signal);
      const isQuiet = seen.state === 'n/a' || actor.resource.neutral;
      const isOwed = step.owesStop && seen.unproven === true;
      if (seen.verifiable && seen.state === 'down' && !isOwed) {
        const budget = {deadlineMs: actor.resource.stopMs, signal};
        return (yield* clearLeftovers(actor, budget))?.detail ?? null;
      }
      if (!seen.verifiable || isQuiet) return null;
    }
    this.#start.reports.begin(step, index, 'undo');
    const wasDown = touch?.wasUp === false && mayLiveUnseen(actor.resource);
    const limits = {deadlineMs: actor.resource.stopMs, probeMs: step.probeMs, wasDown};
    const outcome = yield* stopTwice(actor, limits, signal);
    this.#isUnconfirmed ||= outcome.kind === 'unknown' && outcome.seen?.state === 'down';
    this.#start.reports.close(step, index, {action: 'undo', outcome});
    if (touch?.lingering === true) return 'its start left a process that cannot be killed';
    if (outcome.kind !== 'done') return outcome.detail;
    if (touch === undefined || touch.certain) return '';
    return yield* this.#certainlyDown(actor, step, signal);
  }

  /**
   * Checks a resource whose start had an unknown result. Returns an empty text if a probe reports
   * it down, otherwise why it may still be running.
   */
  *#certainlyDown(actor: Actor, step: PlanStep, signal: AbortSignal): Work<string> {
    if (actor.resource.neutral) return '';
    const seen = yield* look(actor, step.probeMs, signal);
    if (seen.verifiable && seen.state === 'down') return '';
    return (
      'the result of its start is unknown. After the rollback, no check confirmed that the ' +
      `resource is down; ${lookText(seen)}`
    );
  }
}
