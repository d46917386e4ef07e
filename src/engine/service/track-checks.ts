/**
 * Runs a service's `[track#N]` checks on this node, which are like keepalived's `track_script`.
 * While a check fails, this node counts as unreachable for clients (placement/client-reach.ts), so
 * the service prefers another node. If the check has `required = yes`, the service is also stopped
 * here and cannot start.
 *
 * A check's *verdict* is stored in `fault`: a text if the check counts as failed, null if it counts
 * as passed, and undefined before the first verdict. The verdict changes only after several
 * consecutive results contradict it, and `against` counts those results.
 */

import type {TrackCheck} from '../../config/options/track-checks.ts';
import {actionMsMax} from '../../base/common/ending.ts';
import {frozenBy} from '../../ownership/own-conditions.ts';
import {no, type Refusal} from '../../ownership/refusal.ts';
import {updateClientReachOf} from '../placement/client-reach.ts';
import {announceService} from '../../state/reports.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {trackFault, unansweredCheck, type CheckRuntime, type Run} from '../../state/tracking.ts';
import type {RunCommand} from '../../state/effects.ts';
import {sendEvent} from './machine.ts';
import {abortPlan} from './plans.ts';

/** How long to wait for a command's result after its timeout has passed, in ms. */
const resultMsMax = 10_000;

/** Asks the daemon to run a check or a hook. Returns its id and the deadline for its result. */
export function runCommand(
  engine: Engine,
  service: ServiceRuntime,
  command: Pick<RunCommand, 'kind' | 'name' | 'argv' | 'url' | 'runAs' | 'timeoutMs'>,
): Run {
  const {config, epoch, tracking} = service;
  tracking.runs += 1;
  const id = tracking.runs;
  engine.out.push({type: 'run-command', service: config.name, id, epoch, ...command});
  return {id, untilMs: engine.nowMs + actionMsMax(command.timeoutMs) + resultMsMax};
}

/** Begins the checks that are due, and forgets those that a reload has removed. */
export function tendChecks(engine: Engine, service: ServiceRuntime): void {
  const {nowMs} = engine;
  const {checks} = service.tracking;
  const {trackChecks = [], removed = false} = service.config;
  // No checks run if the service, or this node's entry in its `nodes`, has been removed.
  const wanted = removed || !service.listed.includes(engine.node) ? [] : trackChecks;
  for (const id of checks.keys()) {
    if (wanted.some((one) => one.id === id)) continue;
    checks.delete(id);
    announceService(engine, service);
  }
  for (const one of wanted) {
    const {id, check: argv, runAs, timeoutMs, intervalMs} = one;
    const fresh = {fault: undefined, against: 0, sinceMs: nowMs, nextMs: nowMs, run: null};
    const known = checks.get(id) ?? fresh;
    checks.set(id, known);
    known.nextMs = Math.min(known.nextMs, nowMs + intervalMs);
    if (nowMs < dueMsOf(known)) continue;
    known.nextMs = nowMs + intervalMs;
    const what = {argv, ...(one.checkUrl !== undefined && {url: one})};
    known.run = runCommand(engine, service, {kind: 'check', name: id, ...what, runAs, timeoutMs});
  }
}

const dueMsOf = ({run, nextMs}: CheckRuntime): number => run?.untilMs ?? nextMs;

/**
 * Returns when the next check is due or a running command times out, or Infinity if neither
 * applies.
 */
export function trackingDueMs({tracking}: ServiceRuntime): number {
  let dueMs = tracking.roleRun?.untilMs ?? Infinity;
  for (const known of tracking.checks.values()) dueMs = Math.min(dueMs, dueMsOf(known));
  return dueMs;
}

/** Handles the result of a check, and announces and logs a changed verdict. */
export function onCheckResult(
  engine: Engine,
  service: ServiceRuntime,
  {id, fault}: {readonly id: number; readonly fault: string | null},
): void {
  for (const check of service.config.trackChecks ?? []) {
    const known = service.tracking.checks.get(check.id);
    if (known?.run?.id !== id) continue;
    known.run = null;
    // While a check keeps failing, show its latest error.
    if (typeof known.fault === 'string') known.fault = fault ?? known.fault;
    if (!changesVerdict(service, {check, known, fault})) return;
    // A first verdict of "passed" is not worth a log message.
    const isNews = known.fault !== undefined || fault !== null;
    Object.assign(known, {fault, against: 0, sinceMs: engine.nowMs});
    announceService(engine, service);
    updateClientReachOf(engine, service);
    if (!isNews) return;
    const why =
      fault === null
        ? cause('track-passed', `${check.id} succeeds again`)
        : cause('track-failed', `${check.id} fails: ${fault}`);
    notice(engine, fault === null ? 'info' : 'warning', service, why);
  }
}

interface Result {
  readonly check: TrackCheck;
  readonly known: CheckRuntime;
  readonly fault: string | null;
}

/**
 * Counts a result, and returns true if it changes the verdict. The very first result becomes the
 * verdict at once, unless it is a failure while the service may be running here. Otherwise a single
 * failed check after a restart of the daemon could stop the service.
 */
function changesVerdict({state}: ServiceRuntime, {check, known, fault}: Result): boolean {
  if (known.fault === undefined && (fault === null || state === 'STOPPED')) return true;
  const countsAsFailed = typeof known.fault === 'string';
  const hasFailedNow = fault !== null;
  const isAgainst = countsAsFailed !== hasFailedNow;
  known.against = isAgainst ? known.against + 1 : 0;
  return known.against >= (fault === null ? check.successes : check.failures);
}

/**
 * Returns why the checks forbid a start here, or null. The start also waits for the first verdict
 * of every check, even an optional one, because the verdicts influence the choice of the node.
 */
export function trackRefusal(service: ServiceRuntime): Refusal | null {
  const fault = trackFault(service, 'required');
  if (fault !== null) return no('track-failed', fault);
  const id = unansweredCheck(service, 'any');
  return id === null ? null : no('waiting-for-command', `${id} has no result yet`);
}

/** Stops a service that runs here although a required check fails, unless it is frozen. */
export function stopIfUnfit(engine: Engine, service: ServiceRuntime): void {
  const fault = service.state === 'STARTED' ? trackFault(service, 'required') : null;
  if (fault === null || frozenBy(engine, service) !== null || engine.leaving !== 'no') return;
  const why = cause('track-failed', `${fault}; stopping the service, because of required = yes`);
  notice(engine, 'alarm', service, why);
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}
