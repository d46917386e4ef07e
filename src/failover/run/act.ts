/**
 * Runs one action for one resource, and then probes the resource. An exit code of 0 is not enough:
 * a start has succeeded when the probe reports up, and a stop when it reports down. The exit code
 * only counts if the resource can not be probed.
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {settleMsDefault} from '../../config/declare/deadlines.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {actionMsMax, killGraceMs, leftoverGraceMs} from '../../base/common/ending.ts';
import type {Readiness} from '../../base/common/readiness.ts';
import {sleep, Task, whyOf, type Runtime, type Work} from '../../base/common/work.ts';
import {rolesFor} from '../../replica/roles.ts';
import {groundsOf, type Grounds} from '../grounds.ts';
import {stopTriesMax} from '../plan.ts';
import type {
  Driver,
  DriverContext,
  PlanStep,
  ProbeOutcome,
  ReadyContext,
  StepOutcome,
} from '../types.ts';
import {traitsOf} from '../../drivers/traits.ts';

/** What the runner needs of a `Driver`, with work in place of promises. */
export interface WorkDriver extends Pick<Driver, 'startsAgain' | 'label' | 'prepare'> {
  probe(resource: ResourceConfig, context: DriverContext): Work<ProbeOutcome>;
  start(resource: ResourceConfig, context: DriverContext): Work<StepOutcome>;
  stop(resource: ResourceConfig, context: DriverContext): Work<StepOutcome>;
  ready(resource: ResourceConfig, context: ReadyContext): Work<Readiness>;
  clear?(resource: ResourceConfig, context: DriverContext, graceMs: number): Work<StepOutcome>;
}

/** Everything that an action on one resource needs. */
export interface Actor extends Grounds {
  readonly runtime: Runtime;
  readonly driver: WorkDriver;
  readonly resource: ResourceConfig;
  readonly service: ServiceConfig;
  readonly epoch: number;
  readonly log: (line: string) => void;
  /** The local resources that still have an unkillable process. They never count as down. */
  readonly lingering: Lingering;
  /** For a primary: the instance that it promotes. */
  readonly instance?: Actor;
  /**
   * Optional. Called while waiting for the probe to confirm an action that has reported success.
   */
  readonly onSettling?: (detail: string) => void;
  /** Optional. Receives the driver's reports on a long action. */
  readonly report?: (detail: string) => void;
}

export interface StopLimits extends Pick<PlanStep, 'deadlineMs' | 'probeMs' | 'hangs'> {
  /** True if the probe said "down" before the stop, so that "down" can not confirm the stop. */
  readonly wasDown?: boolean;
  /** True if no further attempt follows, so that a failure would end in fencing or STOP_FAILED. */
  readonly isLast?: boolean;
}

/** The resources that still have an unkillable process. The keys come from `lingeringKey`. */
export interface Lingering {
  has(key: string): boolean;
}

export function lingeringKey(service: ServiceConfig, resource: ResourceConfig): string {
  return `${service.name}/${resource.rid}`;
}

/**
 * The shortest and the longest pause in ms between two probes while a program is still starting or
 * stopping.
 */
const lookMsMin = 10;
const lookMsMax = 1_000;
/** A driver call is cancelled this many ms after its timeout. */
const overdueMs = 250;
/**
 * The daemon stops waiting for a driver call this many ms after the call's maximum duration
 * (`actionMsMax`). This only happens with a bug in the driver.
 */
const driverLateMs = 1_000;

/**
 * Starts the resource and then probes it. The result is `done` if the start has succeeded and the
 * probe reports up. If the resource can not be probed, a successful start is enough. `myTurn` is
 * awaited before the probe, so that queued starts of other services can run first.
 */
export function* startOnce(
  actor: Actor,
  limits: PlanStep,
  run: Omit<Budget, 'deadlineMs'> & {readonly myTurn: () => Work<void>},
): Work<StepOutcome> {
  const {myTurn, ...given} = run;
  const {signal} = given;
  const begunMs = actor.runtime.nowMs();
  const acted = yield* callDriver(actor, 'start', {...given, deadlineMs: limits.deadlineMs});
  if (acted.untouched === true || acted.lingering === true) return acted;
  yield* myTurn();
  // A probe gets only the newest replication record, and the driver may have requested another one.
  const {record: _, ...withoutRecord} = actor;
  const seen = yield* lookUntil(run.requestRecord === undefined ? actor : withoutRecord, {
    wanted: acted.kind === 'done' ? 'up' : null,
    dueMs: begunMs + limits.deadlineMs,
    // A start that `endures` is expected to fail its check, so a longer wait would not help.
    isPatient: limits.endures !== true && actor.resource.settleMs >= settleMsDefault,
    probeMs: limits.probeMs,
    signal,
  });
  const durationMs = actor.runtime.nowMs() - begunMs;
  const detail = `${acted.detail}; ${lookText(seen)}`;
  if (acted.kind !== 'done') return {...acted, detail, durationMs};
  if (!tells(actor, seen) || seen.state === 'up') return {kind: 'done', detail, durationMs, seen};
  if (limits.endures === true && seen.ailing === true && !signal.aborted) {
    return {kind: 'done', detail: `it runs, but fails its check: ${detail}`, durationMs, seen};
  }
  const kind = seen.state === 'down' ? 'failed' : 'unknown';
  return {kind, detail: `${saidAndSeen(actor, seen)}: ${detail}`, durationMs, seen};
}

/**
 * Stops the resource and probes it. If the probe reports down, a stop that has failed counts too:
 * `killall` fails if there is nothing to kill. But a program that hangs answers neither. So that
 * "down" must not be `unproven`, and it does not confirm a stop that timed out if it was said all
 * along. If the resource can not be probed, the exit code counts.
 *
 * What the resource still runs after that is ended. If its stop has failed and it is not down, that
 * happens only in the last attempt, and not if the driver has refused to run the stop.
 */
export function* stopOnce(
  actor: Actor,
  limits: StopLimits,
  signal: AbortSignal,
): Work<StepOutcome> {
  const begunMs = actor.runtime.nowMs();
  const {deadlineMs, probeMs} = limits;
  const acted = yield* callDriver(actor, 'stop', {deadlineMs, signal});
  const stopDueMs = begunMs + deadlineMs;
  const dueMs = Math.min(stopDueMs, actor.runtime.nowMs() + actor.resource.settleMs);
  const until = {wanted: acted.kind === 'done' ? 'down' : null, dueMs, probeMs, signal} as const;
  const reserveMs = actor.driver.clear === undefined ? 0 : killGraceMs(deadlineMs);
  const first = yield* lookUntil(actor, {...until, dueMs: Math.min(dueMs, stopDueMs - reserveMs)});
  const judge = (seen: ProbeOutcome): StepOutcome =>
    judgeStop(actor, limits, {acted, seen, begunMs});
  const judged = judge(first);
  // The end of its processes may be the evidence that is lacking.
  const mayClear = acted.kind === 'done' || judged.kind === 'done' || isUnproven(judged);
  const isLastResort = limits.isLast === true && acted.untouched !== true && !signal.aborted;
  if (reserveMs === 0 || !(mayClear || isLastResort)) return judged;
  const restMs = Math.max(reserveMs, stopDueMs - actor.runtime.nowMs());
  // Without a probe, what is left may be the program itself, on its way down.
  const graceMs = tells(actor, first) ? leftoverGraceMs : actor.resource.settleMs;
  const fault = yield* clearLeftovers(actor, {deadlineMs: restMs, signal}, graceMs);
  if (fault !== null) return {...fault, durationMs: actor.runtime.nowMs() - begunMs};
  return judge(judged.kind === 'done' ? first : yield* lookUntil(actor, until));
}

/** Ends the processes that a resource has left. Returns null if none is left, else the failure. */
export function* clearLeftovers(
  actor: Actor,
  budget: Budget,
  graceMs = leftoverGraceMs,
): Work<StepOutcome | null> {
  const {runtime, driver, resource} = actor;
  if (driver.clear === undefined) return null;
  const outcome = yield* guarded<StepOutcome>(
    runtime,
    budget,
    (signal) => driver.clear!(resource, contextOf(actor, {...budget, signal}), graceMs),
    (detail) => ({kind: 'unknown', detail, durationMs: 0}),
  );
  return outcome.kind === 'done' ? null : outcome;
}

function isUnproven({code, seen}: StepOutcome): boolean {
  return code === 'no-proof' && seen?.state === 'down';
}

function judgeStop(
  actor: Actor,
  limits: StopLimits,
  facts: {readonly acted: StepOutcome; readonly seen: ProbeOutcome; readonly begunMs: number},
): StepOutcome {
  const {acted, seen, begunMs} = facts;
  const durationMs = actor.runtime.nowMs() - begunMs;
  const detail = `${acted.detail}; ${lookText(seen)}`;
  if (acted.lingering === true) return {...acted, detail, durationMs};
  const isCut = limits.wasDown === true && acted.code === 'timed-out';
  if (isCut || !tells(actor, seen)) return {...acted, detail, durationMs, seen};
  if (seen.unproven === true && acted.kind !== 'done') {
    const why = `${detail}; nothing proves that the program has ended`;
    return {kind: 'unknown', code: 'no-proof', detail: why, durationMs, seen};
  }
  if (seen.state === 'down') return {kind: 'done', detail, durationMs, seen};
  const why = acted.kind === 'done' ? `${saidAndSeen(actor, seen)}: ${detail}` : detail;
  return {kind: seen.state === 'up' ? 'failed' : 'unknown', detail: why, durationMs, seen};
}

/**
 * Stops the resource. If the stop does not succeed, it is tried once more, unless a process could
 * not be ended or the stop was cancelled.
 */
export function* stopTwice(
  asked: Actor,
  limits: StopLimits,
  signal: AbortSignal,
): Work<StepOutcome> {
  // A primary that hangs can not be demoted. It ends with its instance.
  const actor = limits.hangs === true ? {...(asked.instance ?? asked), hangs: true} : asked;
  if (actor.instance !== undefined) return yield* demote(actor, actor.instance, limits, signal);
  let outcome = yield* stopOnce(actor, limits, signal);
  for (let tries = 1; tries < stopTriesMax; tries += 1) {
    const isFinal = outcome.kind === 'done' || outcome.lingering === true || signal.aborted;
    if (isFinal) return outcome;
    actor.log(`retrying the stop: ${outcome.detail}`);
    const second = yield* stopOnce(actor, {...limits, isLast: tries + 1 === stopTriesMax}, signal);
    const durationMs = outcome.durationMs + second.durationMs;
    outcome = {...second, durationMs, detail: `tried twice: ${second.detail}`};
  }
  return outcome;
}

/**
 * A primary has ended when its instance is seen to run as a standby, or has been stopped. An
 * instance that only looks down may still take writes, so it gets its stop too.
 */
function* demote(
  actor: Actor,
  instance: Actor,
  limits: StopLimits,
  signal: AbortSignal,
): Work<StepOutcome> {
  const first = yield* stopOnce(actor, limits, signal);
  const isDone = first.kind === 'done';
  if (first.lingering === true || (isDone && first.seen?.role === 'standby')) return first;
  if (signal.aborted) return {...first, kind: 'unknown'};
  if (!isDone) actor.log(`the demotion has failed, so the instance is stopped: ${first.detail}`);
  else if ((yield* look(instance, limits.probeMs, signal)).state === 'up') return first;
  const second = yield* stopOnce(
    instance,
    {...limits, wasDown: first.seen?.state === 'down'},
    signal,
  );
  const detail = `${first.detail}; stop of ${instance.resource.rid}: ${second.detail}`;
  return {...second, detail, durationMs: first.durationMs + second.durationMs};
}

/** Probes once. If the driver throws an error or does not answer, the state is `unknown`. */
export function* look(actor: Actor, probeMs: number, signal: AbortSignal): Work<ProbeOutcome> {
  const failed = (detail: string): ProbeOutcome => ({state: 'unknown', verifiable: true, detail});
  const {runtime, driver, resource} = actor;
  function* probe(own: AbortSignal): Work<ProbeOutcome> {
    if (isLingering(actor)) {
      const detail = 'one of its processes hangs in the kernel and cannot be killed';
      return {...failed(detail), lingering: true};
    }
    return yield* driver.probe(resource, contextOf(actor, {deadlineMs: probeMs, signal: own}));
  }
  return yield* guarded(runtime, {deadlineMs: probeMs, signal}, probe, failed);
}

/**
 * True if a probe can show whether the action has succeeded. Otherwise only the exit code counts.
 */
function tells({resource}: Actor, seen: ProbeOutcome): boolean {
  return seen.verifiable && seen.state !== 'n/a' && !resource.neutral;
}

/** Describes a probe's result, to be appended to the action's message. */
export function lookText(seen: ProbeOutcome): string {
  const how = seen.verifiable ? `found ${seen.state}` : 'not verified';
  return seen.detail === '' ? how : `${how}: ${seen.detail}`;
}

/** Describes the result if an action has reported success, but the probe does not confirm it. */
function saidAndSeen({resource}: Actor, seen: ProbeOutcome): string {
  const isScript = traitsOf(resource).isScript === true;
  const said = isScript ? 'its script exited 0' : 'its commands succeeded';
  if (seen.broken === true) return `${said}, but its check fails`;
  const isClear = seen.state === 'up' || seen.state === 'down';
  return `${said}, but ${isClear ? `its check says ${seen.state}` : 'its state is unknown'}`;
}

function isLingering({lingering, service, resource}: Actor): boolean {
  return lingering.has(lingeringKey(service, resource));
}

interface LookOptions {
  /** The state to wait for. If null, the resource is probed only once. */
  readonly wanted: 'up' | 'down' | null;
  readonly dueMs: number;
  /** True if a program whose processes run gets until `dueMs`, and not only `settle_timeout`. */
  readonly isPatient?: boolean;
  readonly probeMs: number;
  readonly signal: AbortSignal;
}

/**
 * Probes until the resource has the wanted state, or until the time limit. Many commands report
 * success before the resource is really up or down.
 */
function* lookUntil(actor: Actor, options: LookOptions): Work<ProbeOutcome> {
  const begunMs = actor.runtime.nowMs();
  const settledMs = Math.min(options.dueMs, begunMs + actor.resource.settleMs);
  let pauseMs = lookMsMin;
  let told = '';
  for (;;) {
    const seen = yield* look(actor, options.probeMs, options.signal);
    const isFinal = options.wanted === null || !tells(actor, seen) || isLingering(actor);
    const hasEnded = seen.state === 'down' && traitsOf(actor.resource).staysDown === true;
    const isStuck = options.wanted === 'up' && seen.needsRestart === true;
    const isOver = isFinal || hasEnded || isStuck || seen.state === options.wanted;
    const isAwaited = options.isPatient === true && seen.ailing === true;
    const leftMs = (isAwaited ? options.dueMs : settledMs) - actor.runtime.nowMs();
    if (isOver || leftMs <= 0 || options.signal.aborted) return seen;
    if (pauseMs === lookMsMax && told !== seen.state) {
      told = seen.state;
      const key = isAwaited ? 'startMs' : 'settleMs';
      const until = `checking again for at most ${formatDuration(actor.resource[key])}`;
      actor.onSettling?.(`${saidAndSeen(actor, seen)}; ${until}`);
    }
    yield* sleep(actor.runtime, Math.min(pauseMs, leftMs), options.signal);
    pauseMs = Math.min(lookMsMax, pauseMs * 2);
  }
}

interface Budget extends Pick<DriverContext, 'requestRecord'> {
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

function callDriver(actor: Actor, action: 'start' | 'stop', budget: Budget): Work<StepOutcome> {
  const {runtime, driver, resource} = actor;
  const begunMs = runtime.nowMs();
  return guarded(
    runtime,
    budget,
    (signal) => driver[action](resource, contextOf(actor, {...budget, signal})),
    (detail) => ({kind: 'unknown', detail, durationMs: runtime.nowMs() - begunMs}),
  );
}

function contextOf(actor: Actor, budget: Budget): DriverContext {
  const {service, epoch, log, report} = actor;
  const {deadlineMs, signal, requestRecord} = budget;
  const offers = {...(report && {report}), ...(requestRecord && {requestRecord})};
  const own = actor.roles && {roles: rolesFor(actor.roles, actor.resource.rid)};
  return {service, epoch, log, deadlineMs, signal, ...groundsOf(actor), ...own, ...offers};
}

/**
 * Calls a driver, with one timeout for everything that it does. Shortly after the timeout, whatever
 * is still running is cancelled. A driver must never throw an error, and must always return. If it
 * breaks this rule, `failed` gives the result.
 */
export function* guarded<Value>(
  runtime: Runtime,
  {deadlineMs, signal}: {readonly deadlineMs: number; readonly signal?: AbortSignal},
  call: (signal: AbortSignal) => Work<Value>,
  failed: (detail: string) => Value,
): Work<Value> {
  const own = new AbortController();
  const abort = (): void => own.abort();
  if (signal?.aborted === true) abort();
  signal?.addEventListener('abort', abort);
  const cancel = runtime.later(deadlineMs + overdueMs, abort);
  try {
    const task = new Task(runtime, call(own.signal));
    const late = (): Value => failed('the resource driver timed out');
    // This process may stand still. So the time to end a script counts from when it sees the
    // deadline, and once more if it stands still again.
    yield* task.within(deadlineMs, late);
    const endingMs = actionMsMax(deadlineMs) - deadlineMs + driverLateMs;
    const dueMs = runtime.nowMs() + endingMs;
    const outcome = yield* task.within(endingMs, late);
    if (runtime.nowMs() - dueMs < driverLateMs) return outcome;
    return yield* task.within(endingMs, late);
  } catch (error) {
    return failed(whyOf('the driver', error));
  } finally {
    cancel();
    signal?.removeEventListener('abort', abort);
  }
}
