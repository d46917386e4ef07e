/**
 * Records starts that did not succeed on this node. There are three cases:
 * - A resource refused the start before anything was changed. This does not count as a failure. The
 *   obstacle is checked again every few seconds.
 * - The start failed and was undone. It is repeated after a pause.
 * - The start failed, and a part of the service may still run: see failed-stop.ts.
 *
 * retry.ts acts on what this file records in `service.retry`:
 * - `obstacle` describes a refusal.
 * - `failures` counts the failures, and holds the time of the next attempt on this node.
 * - `failureMark`, the *failure mark*, tells the other nodes that the service has failed here.
 * - `stop` describes a failed stop, for as long as the service is in STOP_FAILED.
 */

import type {ReasonCode} from '../../base/common/reasons.ts';
import {hasRoles} from '../../replica/roles.ts';
import type {ServiceState} from '../../base/common/words.ts';
import type {FailedStop, RetryRuntime} from '../../state/retries.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {afterFailure, afterRestart} from './retry-pace.ts';
import {isUntilCleared, repairDelaysOf, type Pace} from '../../config/service/repair-policy.ts';
import {isOff} from '../../state/peer.ts';
import {writable, type Engine} from '../../state/state.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import {handedBy} from '../../ownership/epoch.ts';

/**
 * The reason codes of an automatic retry. If a service leaves START_FAILED with any other reason,
 * an operator or a probe has cleared the failure.
 */
const automaticRetryReasons: readonly ReasonCode[] = ['start-again', 'possible-again'];

/**
 * Counts the service's nodes that are known to be off. When the count grows, a failed start is
 * worth retrying, because the node that is now off may have been holding a resource.
 */
export function countNodesOff(engine: Engine, {config}: ServiceRuntime): number {
  const peers = config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  return peers.filter(isOff).length;
}

/**
 * Updates `service.retry` when the service changes its state. Call this before the transition
 * clears the operator's pending command (`service.pendingStart`), which is read here.
 */
export function noteRetry(
  engine: Engine,
  service: ServiceRuntime,
  {from, to}: {readonly from: ServiceState; readonly to: ServiceState},
): void {
  const {cause} = service;
  const retry = writable(service.retry);
  if (to === 'START_FAILED') noteFailedStart(engine, service, from);
  else if (from === 'START_FAILED' && !automaticRetryReasons.includes(cause.reason)) {
    // An operator or a probe has cleared START_FAILED, so the earlier failures are forgotten.
    retry.failures = retry.obstacle = retry.failureMark = null;
  }
  retry.stop = to === 'STOP_FAILED' ? failedStop(service) : null;
  if (to === 'STARTED') retry.obstacle = retry.failureMark = null;
  // The result of the last action (see `noteActionResult`) has now been used.
  if (to !== 'STARTING') retry.lastActionResult = null;
  else retry.offCount = countNodesOff(engine, service);
  // `hasLostDisks` means that another node has taken the reservation of the service's disks.
  if (to !== 'START_FAILED') retry.hasLostDisks = cause.reason === 'reservation-lost';
}

/**
 * Stores in `retry.lastActionResult` when a finished action began, and which resources refused it,
 * if any. Call this before the service changes its state, so that `noteRetry` can use the result.
 * Pass null if the action only restarted some failed resources of a running service.
 */
export function noteActionResult(
  {retry}: ServiceRuntime,
  ended: RetryRuntime['lastActionResult'],
): void {
  writable(retry).lastActionResult = ended;
}

/**
 * Sets or clears the failure mark, which says that the service has failed on this node and that
 * nothing has shown the cause to be gone. While it is set, this node reports itself as not ready.
 */
export function setFailureMark({retry}: ServiceRuntime, mark: RetryRuntime['failureMark']): void {
  writable(retry).failureMark = mark;
}

/**
 * Creates the entry for a failed stop. If the stop was part of a switchover or a restart, the entry
 * remembers that (`successor` is the target node), so that the operation can continue later.
 */
function failedStop({config, handTo, pendingStart, resumes}: ServiceRuntime): FailedStop {
  const goal = {
    // `handTo` is the target's position in `nodes`, counted from 1, or 0 without a switchover.
    successor: config.nodes[handTo - 1] ?? null,
    isRestart: pendingStart.kind === 'restart',
    resumes: resumes === true,
  };
  return {...goal, tries: 0, nextMs: null, left: null, isDue: false};
}

/** Records why the service entered START_FAILED, and schedules the retry. */
function noteFailedStart(engine: Engine, service: ServiceRuntime, from: ServiceState): void {
  const retry = writable(service.retry);
  const refusedBy = retry.lastActionResult?.refusedBy ?? [];
  if (refusedBy.length > 0) return noteObstacle(engine, service, refusedBy);
  retry.obstacle = null;
  if (from === 'UNKNOWN') {
    // The failure happened before this daemon started, and has already been counted.
    retry.failures = afterRestart(retry.failures, engine.nowMs, service.config);
    return;
  }
  if (!retry.hasLostDisks) retry.failureMark = newFailureMark(engine, service, from);
  countFailure(engine, service, from);
}

/** Records that the resources `refusedBy` have refused the start, which counts as no failure. */
function noteObstacle(
  {nowMs}: Engine,
  service: ServiceRuntime,
  refusedBy: NonNullable<RetryRuntime['obstacle']>['refusedBy'],
): void {
  const {obstacle} = service.retry;
  const longestMs = repairDelaysOf(service.config).retryDelayMaxMs;
  const isRepeated = obstacle !== null && nowMs - obstacle.sinceMs < longestMs;
  const refusals = isRepeated ? obstacle.refusals + 1 : 1;
  const {detail} = service.cause;
  // No check for the obstacle has run yet, so none has found it (`wasDetected`), found it gone
  // (`isGone`) or is in progress (`isCheckPending`).
  const checks = {
    wasDetected: false,
    isGone: false,
    isCheckPending: false,
    nextCheckMs: nowMs,
    probeAtMs: null,
  };
  writable(service.retry).obstacle = {refusedBy, detail, sinceMs: nowMs, refusals, ...checks};
}

/** Returns the failure mark for the failure that has just happened. */
function newFailureMark(
  {nowMs}: Engine,
  service: ServiceRuntime,
  from: ServiceState,
): RetryRuntime['failureMark'] {
  // If the regular checks can detect the fault, a later successful check may clear the mark. That
  // holds for a crashed primary, because it is restarted as a standby and is then still checked.
  // It also holds for a promotion that only the exit of the daemon has interrupted.
  const isDetectedByChecks =
    hasRoles(service.config) &&
    (service.cause.reason === 'resource-failed' ||
      (service.cause.reason === 'outcome-unknown' && from === 'STOPPING'));
  // A crash is a hard failure. It is not one if a program kept running and only failed its health
  // check (ailing.ts), because that may not be this node's fault.
  const isHardFailure = service.ailing.size === 0;
  return {detail: service.cause.detail, sinceMs: nowMs, isDetectedByChecks, isHardFailure};
}

/** Counts the failure, and schedules the next attempt unless an operator must act first. */
function countFailure(engine: Engine, service: ServiceRuntime, from: ServiceState): void {
  const {config, pendingStart} = service;
  const retry = writable(service.retry);
  const {nowMs} = engine;
  // `mayStay` allows this node to retry at once, before another node gets a chance. It is false:
  // - if an operator requested the start. The operator sees the failure and decides what to do.
  // - if the service was being moved here, so that the previous node can take it back.
  const mayStay =
    from === 'STARTING' && pendingStart.kind === null && handedBy(engine, service) === null;
  const sinceMs = retry.lastActionResult?.beganMs ?? nowMs;
  const counted = afterFailure(retry.failures, {nowMs, sinceMs, mayStay}, config);
  // In two cases there is no automatic retry, and an operator must act:
  // - The service was in STOP_FAILED, and the configuration says `stop_failed = latch`.
  // - Somebody outside the cluster's control has taken the reservation of the service's disks. A
  //   start would take the disks away again.
  const isLatched =
    (from === 'STOP_FAILED' && engine.config.stopFailed === 'latch') || retry.hasLostDisks;
  retry.failures = isLatched ? {...counted, nextMs: null} : counted;
}

/**
 * Makes the retry of a failed start due at once. Called after the service's configuration has
 * changed, because the change may have corrected the fault. `before` holds the previous retry
 * settings. Does nothing if the failure is one that an operator has to clear.
 */
export function makeRetryDue({nowMs}: Engine, service: ServiceRuntime, before: Pace): void {
  const {retry, config, state} = service;
  const {failures} = retry;
  if (state !== 'START_FAILED' || failures === null || isUntilCleared(config)) return;
  // A null `nextMs` means that no retry is scheduled. If only the old settings caused that, it no
  // longer applies.
  const waitsForOperator = failures.nextMs === null && !isUntilCleared(before);
  if (!waitsForOperator && !retry.hasLostDisks)
    writable(retry).failures = {...failures, nextMs: nowMs};
}

/** Restores a service's retry state from the data that the previous daemon saved. */
export function createRetry({tries, marked}: ServiceFacts, nowMs: number): RetryRuntime {
  const detail = 'before this daemon started';
  const mark = marked === true ? {detail, sinceMs: nowMs, isDetectedByChecks: false} : null;
  const common = {
    failureMark: mark,
    stop: null,
    obstacle: null,
    lastActionResult: null,
    hasLostDisks: false,
    offCount: 0,
  };
  if (tries === undefined) return {failures: null, ...common};
  const {count, pauses, latched} = tries;
  return {failures: {count, pauses, nextMs: latched === true ? null : nowMs}, ...common};
}
