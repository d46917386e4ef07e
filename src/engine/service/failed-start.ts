/**
 * Records starts that did not succeed on this node. There are three cases:
 * - A resource refused the start before anything was changed. This does not count as a failure. The
 * obstacle is checked again every few seconds.
 * - The start failed and was undone. It is repeated after a pause.
 * - The start failed, and a part of the service may still run: see failed-stop.ts.
 */

import {retryDefaults} from '../../config/declare/deadlines.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {hasRoles} from '../../base/common/roles.ts';
import type {ServiceState} from '../../base/common/words.ts';
import type {FailedStop, ServiceRuntime, RetryRuntime} from '../../state/service.ts';
import {afterFailure, afterRestart} from './retry-pace.ts';
import {isUntilCleared, type Pace} from '../../state/facts.ts';
import {isOff} from '../../state/peer.ts';
import {writable, type Engine} from '../../state/state.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import {handedBy} from '../../ownership/epoch.ts';

/**
 * The reason codes of an automatic retry. If a service leaves START_FAILED with any other reason,
 * an operator or a probe has cleared the failure.
 */
const automaticRetryReasons: readonly ReasonCode[] = [
  'failure-forgotten',
  'start-again',
  'possible-again',
];

/**
 * Counts the service's nodes that are known to be off. When the count grows, a failed start is
 * worth retrying, because the node that is now off may have been holding a resource.
 */
export function countOff(engine: Engine, {config}: ServiceRuntime): number {
  const peers = config.nodes.flatMap((node) => engine.peers.get(node) ?? []);
  return peers.filter(isOff).length;
}

/**
 * Updates `service.retry` when the service changes its state. Must be called before the rest of the
 * transition resets fields that are read here, such as `ordered`.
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
    retry.failures = retry.obstacle = retry.mark = null;
  }
  retry.stop = to === 'STOP_FAILED' ? failedStop(service) : null;
  if (to === 'STARTED') retry.obstacle = retry.mark = null;
  if (cause.reason === 'failure-forgotten') retry.mark = null;
  if (to !== 'STARTING') retry.ended = null;
  else retry.offCount = countOff(engine, service);
  if (to !== 'START_FAILED') retry.isLost = cause.reason === 'reservation-lost';
}

/**
 * Stores how a start ended, for the next call of `noteRetry`. Call this with the result of an
 * action, before the state changes. `ended` is null for a repair.
 */
export function noteEnded({retry}: ServiceRuntime, ended: RetryRuntime['ended']): void {
  writable(retry).ended = ended;
}

/**
 * Sets or clears the failure mark, which says that the service has failed on this node and that
 * nothing has shown the cause to be gone. While it is set, this node reports itself as not ready.
 */
export function setMark({retry}: ServiceRuntime, mark: RetryRuntime['mark']): void {
  writable(retry).mark = mark;
}

/**
 * Creates the entry for a failed stop, which remembers the switchover or restart that it was part
 * of.
 */
function failedStop({config, handTo, ordered}: ServiceRuntime): FailedStop {
  const goal = {successor: config.nodes[handTo - 1] ?? null, isRestart: ordered.kind === 'restart'};
  return {...goal, tries: 0, nextMs: null, left: null, isDue: false};
}

/** Records why the service entered START_FAILED, and schedules the retry. */
function noteFailedStart(engine: Engine, service: ServiceRuntime, from: ServiceState): void {
  const {config, ordered} = service;
  const retry = writable(service.retry);
  const {nowMs} = engine;
  const {ended, failures, obstacle} = retry;
  const refusedBy = ended?.refusedBy ?? [];
  if (refusedBy.length > 0) {
    const longestMs = (config.retry ?? retryDefaults).retryDelayMaxMs;
    const isAgain = obstacle !== null && nowMs - obstacle.sinceMs < longestMs;
    const refusals = isAgain ? obstacle.refusals + 1 : 1;
    const {detail} = service.cause;
    const checks = {
      isSeen: false,
      isGone: false,
      isAsked: false,
      nextCheckMs: nowMs,
      probeAtMs: null,
    };
    retry.obstacle = {refusedBy, detail, sinceMs: nowMs, refusals, ...checks};
    return;
  }
  retry.obstacle = null;
  if (from === 'UNKNOWN') retry.failures = afterRestart(failures, nowMs, config);
  else {
    // `mayStay` allows this node to retry at once, before another node gets a chance. It is false:
    // - if an operator requested the start. The operator sees the failure and decides what to do.
    // - if the service was being moved here, so that the previous node can take it back.
    const mayStay =
      from === 'STARTING' && ordered.kind === null && handedBy(engine, service) === null;
    // A crashed primary is restarted as a standby, so the regular checks keep watching its program.
    // A later successful check may therefore clear the failure mark (`isSeen`).
    const isSeen = hasRoles(config) && service.cause.reason === 'resource-failed';
    const hasEnded = service.ailing.size === 0;
    if (!retry.isLost)
      retry.mark = {detail: service.cause.detail, sinceMs: nowMs, isSeen, hasEnded};
    const sinceMs = ended?.beganMs ?? nowMs;
    const counted = afterFailure(failures, {nowMs, sinceMs, mayStay}, config);
    // In two cases there is no automatic retry, and an operator must act:
    // - The service was in STOP_FAILED, and the configuration says `stop_failed = latch`.
    // - Somebody outside the cluster's control has taken the reservation of the service's disks. A
    //   start would take the disks away again.
    const isLatched =
      (from === 'STOP_FAILED' && engine.config.stopFailed === 'latch') || retry.isLost;
    retry.failures = isLatched ? {...counted, nextMs: null} : counted;
  }
}

/**
 * Makes the retry of a failed start due at once. Called after the service's configuration has
 * changed, because the change may have corrected the fault. Does nothing if the failure is one that
 * an operator has to clear.
 */
export function reconsider({nowMs}: Engine, service: ServiceRuntime, before: Pace): void {
  const {retry, config, state} = service;
  const {failures} = retry;
  if (state !== 'START_FAILED' || failures === null || isUntilCleared(config)) return;
  const waitsForPerson = failures.nextMs === null && !isUntilCleared(before);
  if (!waitsForPerson && !retry.isLost) writable(retry).failures = {...failures, nextMs: nowMs};
}

/** Restores a service's retry state from the data that the previous daemon saved. */
export function createRetry({tries, marked}: ServiceFacts, nowMs: number): RetryRuntime {
  const detail = 'before this daemon started';
  const mark = marked === true ? {detail, sinceMs: nowMs, isSeen: false} : null;
  const common = {mark, stop: null, obstacle: null, ended: null, isLost: false, offCount: 0};
  if (tries === undefined) return {failures: null, ...common};
  const {count, pauses, latched} = tries;
  return {failures: {count, pauses, nextMs: latched === true ? null : nowMs}, ...common};
}
