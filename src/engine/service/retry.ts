/**
 * Retries a failed start on this node automatically. Other nodes may also try to start the service.
 *
 * What the retry waits for depends on how the start ended:
 * - After a real *failure* (`retry.failures`), it waits for a pause to pass (retry-pace.ts).
 * - An *obstacle* (`retry.obstacle`) is the reason why a resource refused the start before anything
 *   was changed, for example another machine that still answers on the service's address. The retry
 *   then waits until the obstacle is gone. Every few seconds, after each probe, and after another
 *   node has been powered off, this file sets `isCheckPending`. readiness/rounds.ts then checks the
 *   refusing resources, and passes the result to `onObstacleChecked`. Such a check changes nothing
 *   and is not recorded.
 * - If another node has taken the service's disk reservation, the failure is cleared once another
 *   node runs the service.
 *
 * A retry only clears the state START_FAILED. The normal start rules then decide where the service
 * starts.
 */

import type {Check} from '../../base/common/readiness.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause} from '../../state/emit.ts';
import type {Obstacle} from '../../state/retries.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {countNodesOff} from './failed-start.ts';
import {sendEvent} from './machine.ts';
import {peerRunningService} from './whereabouts.ts';
import {pauseAfter} from './retry-pace.ts';
import {isUntilCleared, repairDelaysOf} from '../../config/service/repair-policy.ts';
import {countInstances} from '../../state/instances.ts';
import {writable, type Engine} from '../../state/state.ts';
import {forbidden} from '../../ownership/own-conditions.ts';

/** The time between two checks of an obstacle, in ms. */
const checkMs = 5_000;

/**
 * Clears START_FAILED when the start should be retried, and otherwise records what the service is
 * waiting for. If a known obstacle prevented the start, the retry waits until a check finds it
 * gone. After a real failure, the retry waits for its pause.
 */
export function retryFailedStartIfDue(engine: Engine, service: ServiceRuntime): void {
  const {retry} = service;
  const {obstacle, failures} = retry;
  // A node that has just been powered off may have freed a resource, so that news ends any pause.
  const hasNews = hasAnotherNodeGoneOff(engine, service);
  const refused = forbidden(engine, service);
  if (refused !== null) {
    // This node may not start the service at all for now.
    setWaitReason(service, refused.cause, engine.nowMs + checkMs);
  } else if (!isClearedAutomatically(service) && !runsElsewhere(engine, service)) {
    // Only an operator may clear the failure.
    setWaitReason(service, null, null);
  } else if (obstacle !== null) {
    awaitObstacleGone(engine, service, {obstacle, hasNews});
  } else if (hasLostDisks(engine, service) && peerRunningService(engine, service) !== null) {
    clear(
      engine,
      service,
      cause(
        'possible-again',
        'the failure is cleared, because another node now runs the service and holds its disks',
      ),
    );
  } else if (failures === null || failures.nextMs === null) {
    // No retry is scheduled.
    setWaitReason(service, null, null);
  } else if (hasNews || engine.nowMs >= failures.nextMs) tryAgain(engine, service);
  else {
    const why = cause('start-paused', `it failed here ${timesText(failures.count)}`);
    setWaitReason(service, why, failures.nextMs);
  }
}

/** Updates the obstacle from new readiness checks of the resources that refused the last start. */
export function onObstacleChecked(service: ServiceRuntime, checks: readonly Check[]): void {
  const {obstacle} = service.retry;
  if (obstacle?.isCheckPending !== true) return;
  // Ignore a check that only reports an outdated replica. Whether such a replica may be used
  // depends on the proof for the takeover, so only an actual start can tell.
  const found = checks.find(({word, copy}) => word === 'not-ready' && copy === undefined);
  const seen: Partial<Obstacle> =
    found === undefined
      ? {isGone: true}
      : {isGone: false, wasDetected: true, detail: `${found.about}: ${found.detail}`};
  writable(service.retry).obstacle = {...obstacle, ...seen, isCheckPending: false};
}

/** Clears START_FAILED if the obstacle is gone, and otherwise schedules its next check. */
function awaitObstacleGone(
  engine: Engine,
  service: ServiceRuntime,
  {obstacle, hasNews}: {readonly obstacle: Obstacle; readonly hasNews: boolean},
): void {
  const {nowMs} = engine;
  const {retry, probeAtMs, config} = service;
  const {refusals, wasDetected, sinceMs, isCheckPending, isGone, detail} = obstacle;
  const waits = cause('not-possible-now', detail);
  if (isGone) {
    // The last check found no obstacle, but the check may be unable to detect this one. So pause
    // before the start is retried. Skip the pause only if the check has proven reliable: it
    // detected this obstacle earlier (`wasDetected`), and the start has been refused only once.
    const isCertain = wasDetected && refusals === 1;
    const pauseMs = isCertain ? 0 : pauseAfter(refusals - 1, repairDelaysOf(config));
    if (hasNews || nowMs >= sinceMs + pauseMs) {
      clear(
        engine,
        service,
        cause('possible-again', `the start is no longer blocked (previous cause: ${detail})`),
      );
    } else setWaitReason(service, waits, sinceMs + pauseMs);
    return;
  }
  // The obstacle is still there. Check again if the interval has passed or a probe has run since.
  const isDue = hasNews || nowMs >= obstacle.nextCheckMs || obstacle.probeAtMs !== probeAtMs;
  if (!isDue || isCheckPending) {
    // If a check for the obstacle is still running (`isCheckPending`), do not begin a second one.
    // This cannot block forever, because even a check that fails returns a result.
    return setWaitReason(service, waits, isCheckPending ? nowMs + checkMs : obstacle.nextCheckMs);
  }
  const nextCheckMs = nowMs + checkMs;
  writable(retry).obstacle = {...obstacle, isCheckPending: true, nextCheckMs, probeAtMs};
  setWaitReason(service, waits, nextCheckMs);
}

/** Clears START_FAILED because the pause before the retry has ended. */
function tryAgain(engine: Engine, service: ServiceRuntime): void {
  const count = service.retry.failures?.count ?? 1;
  clear(engine, service, cause('start-again', `it failed here ${timesText(count)}`));
}

/** Takes the service from START_FAILED to STOPPED. */
function clear(engine: Engine, service: ServiceRuntime, why: Cause): void {
  sendEvent(engine, service, {type: 'clear', confirmStopped: false, cause: why});
}

/**
 * True if the daemon may clear START_FAILED automatically, so that the start is retried. This
 * applies to a service that starts automatically. Other services are cleared only while they run on
 * another node.
 */
function isClearedAutomatically({config, autostarted}: ServiceRuntime): boolean {
  const {orchestrate} = config;
  return orchestrate === 'ha' || (orchestrate === 'start' && !autostarted);
}

/**
 * Returns true if another node runs the service. For a service that runs on several nodes at once
 * (`flex`), it is enough that the other nodes run the target number of instances.
 */
function runsElsewhere(engine: Engine, service: ServiceRuntime): boolean {
  const {flex} = service.config;
  const isMet = flex !== undefined && countInstances(engine, service).up.length >= flex.target;
  return isMet || peerRunningService(engine, service) !== null;
}

/**
 * Returns true if more nodes are known to be off than at the last start or the last call. It stores
 * the new count, so each power-off is reported only once.
 */
function hasAnotherNodeGoneOff(engine: Engine, service: ServiceRuntime): boolean {
  const {retry} = service;
  const known = retry.offCount;
  writable(retry).offCount = countNodesOff(engine, service);
  return retry.offCount > known;
}

function timesText(count: number): string {
  return count === 1 ? 'once' : `${count} times`;
}

/** Records why the service is waiting, and when it must be evaluated again. */
export function setWaitReason(
  service: ServiceRuntime,
  why: Cause | null,
  untilMs: number | null,
): void {
  service.waiting = why;
  service.waitUntilMs = untilMs;
}

/**
 * Returns true if the service failed because another node took its disk reservation. `hasLostDisks`
 * is not saved, so after a restart the daemon sees only that the failure waits for an operator. It
 * then infers a lost reservation, unless the configuration explains that wait.
 */
function hasLostDisks({config: {stopFailed}}: Engine, {retry, config}: ServiceRuntime): boolean {
  const isLatched = retry.failures?.nextMs === null && !isUntilCleared(config);
  return retry.hasLostDisks || (isLatched && stopFailed !== 'latch');
}
