/**
 * Keeps the two inputs up to date from which a passive node judges whether it could take over a
 * service (checks.ts combines them):
 * - The resources' readiness. In a "round", the driver of each resource is asked whether the
 *   resource could start here, for example whether its disk is visible. This file schedules the
 *   rounds and stores their results. A round never starts or stops anything.
 * - The failure mark (`retry.failureMark`), which records that the service has failed on this node.
 *   This file clears it when it expires, or when there is evidence that the cause is gone.
 *
 * For a service with a primary and standbys, `ready.election.roles` says which node is the primary.
 * The drivers need that, and their results then also help to choose the next primary.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {weakestOf, type Check} from '../../base/common/readiness.ts';
import {standbyOf} from '../resources/resource-plans.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {requestProbe} from '../service/plans.ts';
import {onObstacleChecked} from '../service/retry.ts';
import {reportsRunning, isDown} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import {isUntilCleared} from '../../config/service/repair-policy.ts';
import {isAlive} from '../../state/peer.ts';
import {isFlapping, withCheckResult, type Question} from '../../state/readiness.ts';
import {positionsOf} from '../../state/roles.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isVacant} from '../../replica/roles.ts';
import {readyIntervalMs} from '../../config/times/ready-interval.ts';
import {setFailureMark} from '../service/failed-start.ts';

/** The pause between rounds during a switchover, and the first pause after a failed round. */
const shortPauseMs = 2_000;
/** The pause after a round that has passed although one of its checks still counts as flapping. */
const settlingPauseMs = 5_000;

/** Returns the regular interval between the service's rounds. */
function intervalMs({config}: ServiceRuntime): number {
  return readyIntervalMs(config);
}

/**
 * Returns true if a round may begin now, which requires the service to be down and idle on this
 * node. A service with only one node has no takeover, and so needs no regular rounds.
 */
function mayBeginRound({
  state,
  plan,
  sidePlan,
  probes,
  config,
  retry,
  ready,
}: ServiceRuntime): boolean {
  // `plan` is a running start or stop, and `sidePlan` is a running action on only some resources.
  if (!isDown(state) || plan !== null || sidePlan !== null || config.removed === true) return false;
  // Do not wait for a running probe while a database has no primary. The promotion needs the
  // answer, and the probe may hang on the failed primary.
  if (ready.election !== undefined && isVacant(ready.election.roles)) return true;
  // Always allow the round that tests whether a refused start has become possible.
  return retry.obstacle?.isCheckPending === true || (!probes.isRunning && config.nodes.length > 1);
}

/** Begins a round of readiness checks for the service if one is due. */
export function beginReadinessRoundIfDue(engine: Engine, service: ServiceRuntime): void {
  const {ready, retry, config, planCount} = service;
  scheduleAfterEvents(engine, service);
  if (ready.asked !== null || !mayBeginRound(service)) return;
  // After a resource has refused a start, the retry logic asks whether the obstacle is gone. That
  // round covers `only` the refusing resources, and ignores the schedule.
  const only = retry.obstacle?.isCheckPending === true ? retry.obstacle.refusedBy : null;
  if (only === null && engine.nowMs < ready.dueMs) return;
  const rolesField = ready.election && {roles: ready.election.roles};
  ready.asked = {sinceMs: engine.nowMs, planCount, only, ...rolesField};
  // An event that occurs during the round lowers `dueMs` again, and so causes another round.
  if (only === null) ready.dueMs = Infinity;
  const peers = [...engine.peers.values()];
  engine.out.push({
    type: 'check-ready',
    service: config.name,
    ...(only !== null && {only}),
    ...(rolesField && {roles: {...rolesField.roles, ...positionsOf(service)}}),
    ...(ready.wantedMs !== null && {isForMove: true}),
    isElsewhere:
      only === null || peers.some((peer) => isAlive(peer) && reportsRunning(service, peer)),
  });
}

/**
 * Makes a round due after a local start or stop, a start on another node, a reload, the end of a
 * freeze or drain, and a peer's request.
 */
function scheduleAfterEvents(engine: Engine, service: ServiceRuntime): void {
  const {ready, planCount, config} = service;
  // Compare with the situation of the last round. `planCount` grows with each local start or stop.
  const {about} = ready;
  const runner = peerRunningService(engine, service, ['STARTED', 'FROZEN_START']) ?? about.runner;
  if (about.planCount !== planCount) {
    ready.answers.clear();
    ready.beganMs = -Infinity;
  }
  if (about.planCount !== planCount || about.runner !== runner || about.config !== config) {
    ready.about = {planCount, runner, config};
    ready.dueMs = ready.faultCount = 0;
  }
  // Begin a new round after a freeze or drain has ended (`lifts` counts those ends), because the
  // operator may have changed the node in the meantime. A round that is already running began too
  // early to count.
  if (ready.lifts !== service.reprobe.request.lifts && ready.asked === null) {
    ready.lifts = service.reprobe.request.lifts;
    ready.dueMs = 0;
  }
  // A peer that prepares a switchover requests a fresh round by setting `asks` in its heartbeats.
  const isRequestedByPeer = [...engine.peers.values()].some(
    (peer) => isAlive(peer) && ready.heard.get(peer.name)?.report.asks === true,
  );
  if (isRequestedByPeer && ready.wantedMs === null) {
    ready.dueMs = 0;
    // Probe first, to find out whether the standby resources still run. The round follows the
    // probe.
    if (standbyOf(service).length > 0 && mayBeginRound(service)) requestProbe(engine, service);
  }
  // `wantedMs` is the time at which the request was first seen.
  ready.wantedMs = isRequestedByPeer ? (ready.wantedMs ?? engine.nowMs) : null;
}

/** Stores the results of a finished round, and schedules the next round. */
export function onReadyResult(
  engine: Engine,
  input: {readonly service: ServiceName; readonly checks: readonly Check[]},
): void {
  const service = engine.byName.get(input.service);
  const asked = service?.ready.asked ?? null;
  if (service === undefined || asked === null) return;
  const {ready} = service;
  ready.asked = null;
  // A start or stop has begun since the round began, so its results are out of date.
  if (asked.planCount !== service.planCount) return;
  if (asked.only !== null) return onObstacleChecked(service, input.checks);
  for (const {rid, disabled} of service.config.resources) {
    if (disabled) continue;
    const check = input.checks.find(({about}) => about === rid) ?? missingResult(rid);
    ready.answers.set(rid, withCheckResult(ready.answers.get(rid) ?? null, check, engine.nowMs));
  }
  ready.beganMs = asked.sinceMs;
  if (ready.election !== undefined) ready.election.measured = asked;
  clearMarkIfRecovered(engine, service, input.checks);
  ready.faultCount = weakestOf(input.checks) === null ? 0 : ready.faultCount + 1;
  ready.dueMs = Math.min(ready.dueMs, engine.nowMs + pauseMs(service, asked));
}

/**
 * Clears the failure mark when a round passes after an earlier round has detected the fault
 * (`isDetectedByChecks`). If the rounds have passed all along, they cannot see the cause of the
 * failure, so another pass proves nothing.
 */
function clearMarkIfRecovered(
  engine: Engine,
  service: ServiceRuntime,
  checks: readonly Check[],
): void {
  const {retry} = service;
  if (retry.failureMark === null || checks.length === 0) return;
  // `word` is the worst result of the round, or undefined if all resources have passed.
  const word = weakestOf(checks)?.word;
  if (word === 'not-ready')
    setFailureMark(service, {...retry.failureMark, isDetectedByChecks: true});
  else if (word === undefined && retry.failureMark.isDetectedByChecks)
    setFailureMark(service, null);
  persistChanged(engine, service);
}

/**
 * How long a failure mark lasts, in ms. Often only a start on this node could show that the cause
 * is gone, and there may never be one, so the mark must expire.
 */
export const failureMarkLifetimeMs = 300_000;

/**
 * Returns when the failure mark expires. Returns Infinity if there is no mark, or if the service is
 * configured to keep it until an operator runs `ha clear`.
 */
function failureMarkExpiresMs({retry: {failureMark}, config}: ServiceRuntime): number {
  if (failureMark === null || isUntilCleared(config)) return Infinity;
  return failureMark.sinceMs + failureMarkLifetimeMs;
}

/**
 * Clears the failure mark if it has expired, or if the same fault has come and gone on the node
 * that now runs the service.
 */
export function clearObsoleteFailureMark(engine: Engine, service: ServiceRuntime): void {
  if (engine.nowMs < failureMarkExpiresMs(service) && !trackRecoveryOnOwner(engine, service))
    return;
  setFailureMark(service, null);
  persistChanged(engine, service);
}

/**
 * Follows the service's health on its current owner, and returns true once it has failed and then
 * recovered there. The owner's failure is saved in our failure mark as `sharedWith`.
 *
 * For example, `web` fails its health check here because a remote database is down, moves to node2,
 * and fails there too. When it recovers on node2, the common cause is evidently gone, so this node
 * need no longer count as failed.
 */
function trackRecoveryOnOwner(engine: Engine, service: ServiceRuntime): boolean {
  const {failureMark} = service.retry;
  // A hard failure such as a crash (`isHardFailure`) may well have a local cause, so the owner's
  // recovery says nothing about it.
  if (failureMark === null || failureMark.isHardFailure === true) return false;
  const runner = peerRunningService(engine, service, ['STARTED', 'FROZEN_START']);
  if (runner === null) return false;
  // The owner is healthy. That is a recovery only if we have seen it fail before.
  if (service.ready.heard.get(runner)?.report.hasFailed !== true)
    return failureMark.sharedWith === runner;
  // The owner is failing too. Remember that, and wait for its recovery.
  setFailureMark(service, {...failureMark, sharedWith: runner});
  return false;
}

/** Returns the result `unknown` for a resource whose driver gave no answer. */
function missingResult(about: string): Check {
  return {about, word: 'unknown', detail: 'the check gave no answer'};
}

/**
 * Returns the pause before the next round. After a failed round the pauses start short and double,
 * unless `ready_interval` is set.
 */
function pauseMs(service: ServiceRuntime, {sinceMs}: Question): number {
  const {wantedMs, faultCount} = service.ready;
  // A peer is waiting for a fresh result. Repeat at once if this round began before its request.
  if (wantedMs !== null) return sinceMs < wantedMs ? 0 : shortPauseMs;
  const {election} = service.ready;
  const needsPrimary =
    election !== undefined && isVacant(election.roles) && service.state === 'STOPPED';
  if (needsPrimary && faultCount > 0) return Math.min(shortPauseMs, intervalMs(service));
  // A check that has flapped is trusted again only after several passes in a row. At the regular
  // interval, the node would count as not ready for minutes after the fault has ended.
  if (faultCount === 0 && [...service.ready.answers.values()].some(isFlapping))
    return Math.min(settlingPauseMs, intervalMs(service));
  const isRegular = faultCount === 0 || service.config.readyMs !== undefined;
  if (isRegular) return intervalMs(service);
  return backoff(shortPauseMs, Math.min(faultCount - 1, 20), intervalMs(service));
}

/**
 * How long a round may wait in the daemon's queue. A round that exceeds its timeout by this much is
 * overdue, and the results of earlier rounds then no longer count.
 */
const queuedMsMax = 30_000;

/** Returns the time at which the running round becomes overdue, or Infinity if none is running. */
export function roundOverdueMs({ready: {asked}, config}: ServiceRuntime): number {
  if (asked === null) return Infinity;
  return asked.sinceMs + queuedMsMax + Math.max(0, ...config.resources.map(({probeMs}) => probeMs));
}

/** Returns when the service's readiness must be evaluated again, even without an event. */
export function readyDueMs(service: ServiceRuntime): number {
  return Math.min(roundDueMs(service), failureMarkExpiresMs(service));
}

/**
 * Returns when the next round may begin. While a round is running and our heartbeats report
 * `ready`, returns when that round becomes overdue, because the report must then change. Otherwise
 * returns Infinity.
 */
function roundDueMs(service: ServiceRuntime): number {
  const {asked, dueMs, sent} = service.ready;
  if (asked === null) return mayBeginRound(service) ? dueMs : Infinity;
  return sent.word === 'ready' && isDown(service.state) ? roundOverdueMs(service) : Infinity;
}
