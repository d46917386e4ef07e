/**
 * Runs one action for one resource, and then probes the resource. An exit code of 0 is not enough:
 * a start has succeeded when the probe reports up, and a stop when it reports down. The exit code
 * only counts if the resource can not be probed.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {formatDuration} from '../../kernel/duration.ts';
import {actionMsMax} from '../../kernel/ending.ts';
import {groundsOf, type Grounds} from '../grounds.ts';
import {stopTriesMax} from '../plan.ts';
import type {Driver, DriverContext, PlanStep, ProbeOutcome, StepOutcome} from '../types.ts';

/** Everything that an action on one resource needs. */
export interface Actor extends Grounds {
  readonly driver: Driver;
  readonly resource: ResourceConfig;
  readonly service: ServiceConfig;
  readonly epoch: number;
  readonly log: (line: string) => void;
  /** The local resources that still have an unkillable process. They never count as down. */
  readonly lingering: Lingering;
  /**
   * Optional. Called while waiting for the probe to confirm an action that has reported success.
   */
  readonly onSettling?: (detail: string) => void;
}

export type StopLimits = Pick<PlanStep, 'deadlineMs' | 'probeMs'>;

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
export async function startOnce(
  actor: Actor,
  limits: PlanStep,
  run: {readonly signal: AbortSignal; readonly myTurn: () => Promise<void>},
): Promise<StepOutcome> {
  const {signal} = run;
  const begunMs = performance.now();
  const acted = await callDriver(actor, 'start', {deadlineMs: limits.deadlineMs, signal});
  if (acted.untouched === true || acted.lingering === true) return acted;
  await run.myTurn();
  const seen = await lookUntil(actor, {
    wanted: acted.kind === 'done' ? 'up' : null,
    dueMs: begunMs + limits.deadlineMs,
    probeMs: limits.probeMs,
    signal,
  });
  const durationMs = performance.now() - begunMs;
  const detail = `${acted.detail}; ${lookText(seen)}`;
  if (acted.kind !== 'done') return {...acted, detail, durationMs};
  if (!tells(actor, seen) || seen.state === 'up') return {kind: 'done', detail, durationMs, seen};
  const kind = seen.state === 'down' ? 'failed' : 'unknown';
  return {kind, detail: `${saidAndSeen(actor, seen)}: ${detail}`, durationMs, seen};
}

/**
 * Stops the resource and probes it. If the probe reports down, the stop has succeeded, whatever the
 * exit code is. For example, `killall` fails if there is nothing to kill. If the resource can not
 * be probed, the exit code counts.
 */
export async function stopOnce(
  actor: Actor,
  limits: StopLimits,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const begunMs = performance.now();
  const acted = await callDriver(actor, 'stop', {deadlineMs: limits.deadlineMs, signal});
  const seen = await lookUntil(actor, {
    wanted: acted.kind === 'done' ? 'down' : null,
    dueMs: begunMs + limits.deadlineMs,
    probeMs: limits.probeMs,
    signal,
  });
  const durationMs = performance.now() - begunMs;
  const detail = `${acted.detail}; ${lookText(seen)}`;
  if (acted.lingering === true) return {...acted, detail, durationMs};
  if (!tells(actor, seen)) return {...acted, detail, durationMs, seen};
  if (seen.state === 'down') return {kind: 'done', detail, durationMs, seen};
  const why = acted.kind === 'done' ? `${saidAndSeen(actor, seen)}: ${detail}` : detail;
  return {kind: seen.state === 'up' ? 'failed' : 'unknown', detail: why, durationMs, seen};
}

/**
 * Stops the resource. If the stop does not succeed, it is tried once more, unless a process could
 * not be ended or the stop was cancelled.
 */
export async function stopTwice(
  actor: Actor,
  limits: StopLimits,
  signal: AbortSignal,
): Promise<StepOutcome> {
  let outcome = await stopOnce(actor, limits, signal);
  for (let tries = 1; tries < stopTriesMax; tries += 1) {
    const isFinal = outcome.kind === 'done' || outcome.lingering === true || signal.aborted;
    if (isFinal) return outcome;
    actor.log(`retrying the stop: ${outcome.detail}`);
    const second = await stopOnce(actor, limits, signal);
    const durationMs = outcome.durationMs + second.durationMs;
    outcome = {...second, durationMs, detail: `tried twice: ${second.detail}`};
  }
  return outcome;
}

/** Probes once. If the driver throws an error or does not answer, the state is `unknown`. */
export async function look(
  actor: Actor,
  probeMs: number,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  const failed = (detail: string): ProbeOutcome => ({state: 'unknown', verifiable: true, detail});
  const work = async (): Promise<ProbeOutcome> => {
    if (isLingering(actor)) {
      return failed('one of its processes hangs in the kernel and can not be killed');
    }
    const budget = {deadlineMs: probeMs, signal};
    return inBudget(budget, (own) => actor.driver.probe(actor.resource, contextOf(actor, own)));
  };
  return guarded(work, probeMs, failed);
}

/**
 * True if a probe can show whether the action has succeeded. Otherwise only the exit code counts.
 */
function tells({resource}: Actor, seen: ProbeOutcome): boolean {
  return seen.verifiable && seen.state !== 'n/a' && !resource.neutral;
}

/** Describes a probe's result, to be appended to the action's message. */
export function lookText(seen: ProbeOutcome): string {
  const how = seen.verifiable ? `probed ${seen.state}` : 'not verified';
  return seen.detail === '' ? how : `${how}: ${seen.detail}`;
}

/** Describes the result if an action has reported success, but the probe does not confirm it. */
function saidAndSeen({resource}: Actor, seen: ProbeOutcome): string {
  const isScript = resource.type === 'script' || resource.type === 'app';
  const said = isScript ? 'its script exited 0' : 'its commands succeeded';
  const isClear = seen.state === 'up' || seen.state === 'down';
  return `${said}, but ${isClear ? `its probe says ${seen.state}` : 'its state is unknown'}`;
}

function isLingering({lingering, service, resource}: Actor): boolean {
  return lingering.has(lingeringKey(service, resource));
}

interface LookOptions {
  /** The state to wait for. If null, the resource is probed only once. */
  readonly wanted: 'up' | 'down' | null;
  readonly dueMs: number;
  readonly probeMs: number;
  readonly signal: AbortSignal;
}

/**
 * Probes until the resource has the wanted state, or until the time limit. Many commands report
 * success before the resource is really up or down.
 */
async function lookUntil(actor: Actor, options: LookOptions): Promise<ProbeOutcome> {
  const {settleMs} = actor.resource;
  const dueMs = Math.min(options.dueMs, performance.now() + settleMs);
  let pauseMs = lookMsMin;
  let told = '';
  for (;;) {
    const seen = await look(actor, options.probeMs, options.signal);
    const isFinal = options.wanted === null || !tells(actor, seen) || isLingering(actor);
    const isOver = isFinal || seen.state === options.wanted;
    const leftMs = dueMs - performance.now();
    if (isOver || leftMs <= 0 || options.signal.aborted) return seen;
    if (pauseMs === lookMsMax && told !== seen.state) {
      told = seen.state;
      const until = `probing again for at most ${formatDuration(settleMs)}`;
      actor.onSettling?.(`${saidAndSeen(actor, seen)}; ${until}`);
    }
    await pause(Math.min(pauseMs, leftMs), options.signal);
    pauseMs = Math.min(lookMsMax, pauseMs * 2);
  }
}

async function pause(ms: number, signal: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, {signal});
  } catch {
    // The action was cancelled during the pause. The caller finds that out from `signal`.
  }
}

interface Budget {
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

function callDriver(actor: Actor, action: 'start' | 'stop', budget: Budget): Promise<StepOutcome> {
  const begunMs = performance.now();
  const failed = (detail: string): StepOutcome => ({
    kind: 'unknown',
    detail,
    durationMs: performance.now() - begunMs,
  });
  const work = (): Promise<StepOutcome> =>
    inBudget(budget, (own) => actor.driver[action](actor.resource, contextOf(actor, own)));
  return guarded(work, budget.deadlineMs, failed);
}

/**
 * Runs a driver call with one timeout for everything that it does. Shortly after the timeout,
 * whatever is still running is cancelled.
 */
async function inBudget<Value>(
  {deadlineMs, signal}: Budget,
  call: (own: Budget) => Promise<Value>,
): Promise<Value> {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), deadlineMs + overdueMs);
  try {
    return await call({deadlineMs, signal: AbortSignal.any([signal, over.signal])});
  } finally {
    clearTimeout(timer);
  }
}

function contextOf(actor: Actor, budget: Budget): DriverContext {
  const {service, epoch, log} = actor;
  const {deadlineMs, signal} = budget;
  return {service, epoch, log, deadlineMs, signal, ...groundsOf(actor)};
}

/**
 * Calls a driver. A driver must never throw an error, and must always return. This function
 * protects the service and the daemon from a driver that breaks this rule.
 */
export async function guarded<Value>(
  work: () => Promise<Value>,
  deadlineMs: number,
  failed: (detail: string) => Value,
): Promise<Value> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Value>((resolve) => {
    const giveUp = (): void => resolve(failed('the resource driver timed out'));
    timer = setTimeout(giveUp, actionMsMax(deadlineMs) + driverLateMs);
  });
  try {
    return await Promise.race([work(), late]);
  } catch (error) {
    return failed(`the driver failed: ${error instanceof Error ? error.message : String(error)}`);
  } finally {
    clearTimeout(timer);
  }
}
