/**
 * Runs the readiness checks on a passive node: it asks the drivers of a service's resources whether
 * they could start here, and stores their answers. An answer never starts or stops anything.
 *
 * This file also maintains the failure mark (`retry.mark`), which records that the service has
 * failed on this node.
 *
 * The state is in `service.ready`. There, `asked` is the check that is running, `dueMs` is when the
 * next one is due, and `wantedMs` is since when a peer has been requesting a fresh check, usually
 * for a switchover. A check's result is its `word`, such as `ready` or `not-ready`.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {weakestOf, type Check} from '../../base/common/readiness.ts';
import {standbyOf} from '../resources/resource-plans.ts';
import {runnerOf} from '../service/orders.ts';
import {requestProbe} from '../service/plans.ts';
import {onObstacle} from '../service/retry.ts';
import {claimsToRun, isDown} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import {isUntilCleared} from '../../state/facts.ts';
import {isAlive} from '../../state/peer.ts';
import {withCheckResult, type Question} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {isVacant} from '../../base/common/roles.ts';
import {setFailureMark} from '../service/failed-start.ts';

/**
 * Unless `ready_interval` is set, checks run at this multiple of the monitor interval, which is as
 * often as a stopped service is probed.
 */
const monitorFactor = 6;
const unmonitoredMs = 60_000;
/** The pause between checks during a planned move, and the first pause after a failed check. */
const soonMs = 2_000;

/** Returns the regular interval between the service's readiness checks. */
function intervalMs({config}: ServiceRuntime): number {
  return config.readyMs ?? (monitorFactor * config.monitorMs || unmonitoredMs);
}

/**
 * Returns true if a check may begin now. It may not while the service is active or busy on this
 * node. A service with only one node needs no check, because it has no takeover.
 */
function mayAsk({
  state,
  plan,
  sidePlan: side,
  probes,
  config,
  retry,
  ready,
}: ServiceRuntime): boolean {
  // `plan` is a running start or stop, and `sidePlan` is a running action on only some resources.
  if (!isDown(state) || plan !== null || side !== null || config.removed === true) return false;
  // Do not wait for a running probe while a database has no primary. The promotion needs the
  // answer, and the probe may hang on the failed primary.
  if (ready.election !== undefined && isVacant(ready.election.roles)) return true;
  // A check for the obstacle of a refused start (see `askResources`) may always begin.
  return retry.obstacle?.isAsked === true || (!probes.isRunning && config.nodes.length > 1);
}

/** Starts a readiness check of the service if one is due. */
export function askResources(engine: Engine, service: ServiceRuntime): void {
  const {ready, retry, config, planCount} = service;
  scheduleAfterEvents(engine, service);
  if (ready.asked !== null || !mayAsk(service)) return;
  // If a resource has refused a start because of an obstacle, the retry logic asks whether the
  // obstacle is gone. That check covers `only` the refusing resources, and ignores the schedule.
  const only = retry.obstacle?.isAsked === true ? retry.obstacle.refusedBy : null;
  if (only === null && engine.nowMs < ready.dueMs) return;
  const sent = ready.election && {roles: ready.election.roles};
  ready.asked = {sinceMs: engine.nowMs, planCount, only, ...sent};
  // An event that occurs during the check lowers `dueMs` again, and so causes another check.
  if (only === null) ready.dueMs = Infinity;
  const peers = [...engine.peers.values()];
  engine.out.push({
    type: 'check-ready',
    service: config.name,
    ...(only !== null && {only}),
    ...sent,
    ...(ready.wantedMs !== null && {isForMove: true}),
    isElsewhere: only === null || peers.some((peer) => isAlive(peer) && claimsToRun(service, peer)),
  });
}

/**
 * Makes a check due after a local start or stop, after a start on another node, after a reload, and
 * when another node requests one.
 */
function scheduleAfterEvents(engine: Engine, service: ServiceRuntime): void {
  const {ready, planCount, config} = service;
  // `about` is the situation of the last check. `planCount` grows with each local start or stop.
  const {about} = ready;
  const runner = runnerOf(engine, service, ['STARTED', 'FROZEN_START']) ?? about.runner;
  if (about.planCount !== planCount) {
    ready.answers.clear();
    ready.beganMs = -Infinity;
  }
  if (about.planCount !== planCount || about.runner !== runner || about.config !== config) {
    ready.about = {planCount, runner, config};
    ready.dueMs = ready.faultCount = 0;
  }
  // Check again after a freeze or drain ends (`lifts` counts these), because the node may have been
  // changed during it. A check that is already running began too early to count.
  if (ready.lifts !== service.reprobe.request.lifts && ready.asked === null) {
    ready.lifts = service.reprobe.request.lifts;
    ready.dueMs = 0;
  }
  // A peer requests a fresh check by setting `asks` in its heartbeats.
  const isWanted = [...engine.peers.values()].some(
    (peer) => isAlive(peer) && ready.heard.get(peer.name)?.claim.asks === true,
  );
  if (isWanted && ready.wantedMs === null) {
    ready.dueMs = 0;
    // Probe first, to find out whether the standby resources still run. The check follows the
    // probe.
    if (standbyOf(service).length > 0 && mayAsk(service)) requestProbe(engine, service);
  }
  ready.wantedMs = isWanted ? (ready.wantedMs ?? engine.nowMs) : null;
}

/** Stores the answers of a finished check, and schedules the next one. */
export function onReadyResult(
  engine: Engine,
  input: {readonly service: ServiceName; readonly checks: readonly Check[]},
): void {
  const service = engine.byName.get(input.service);
  const asked = service?.ready.asked ?? null;
  if (service === undefined || asked === null) return;
  const {ready} = service;
  ready.asked = null;
  markDirty(engine, service);
  // A start or stop has begun since the check was requested, so its answers are out of date.
  if (asked.planCount !== service.planCount) return;
  if (asked.only !== null) return onObstacle(service, input.checks);
  for (const {rid, disabled} of service.config.resources) {
    if (disabled) continue;
    const check = input.checks.find(({about}) => about === rid) ?? unanswered(rid);
    ready.answers.set(rid, withCheckResult(ready.answers.get(rid) ?? null, check, engine.nowMs));
  }
  ready.beganMs = asked.sinceMs;
  if (ready.election !== undefined) ready.election.measured = asked;
  clearMarkIfRecovered(engine, service, input.checks);
  ready.faultCount = weakestOf(input.checks) === null ? 0 : ready.faultCount + 1;
  ready.dueMs = Math.min(ready.dueMs, engine.nowMs + pauseMs(service, asked));
}

/**
 * Clears the failure mark when the checks pass again after having failed, which `isSeen` records. A
 * check that has always passed cannot show that the cause of the failure is gone.
 */
function clearMarkIfRecovered(
  engine: Engine,
  service: ServiceRuntime,
  checks: readonly Check[],
): void {
  const {retry} = service;
  if (retry.mark === null || checks.length === 0) return;
  const word = weakestOf(checks)?.word;
  if (word === 'not-ready') setFailureMark(service, {...retry.mark, isSeen: true});
  else if (word === undefined && retry.mark.isSeen) setFailureMark(service, null);
  persistChanged(engine, service);
}

/**
 * How long a failure mark lasts, in ms. Only a start could show that the cause is gone, and none
 * may ever come, so the mark must expire.
 */
export const markMs = 300_000;

/** Returns when the failure mark expires, or Infinity if there is none or it must be cleared. */
function markEndsMs({retry: {mark}, config}: ServiceRuntime): number {
  if (mark === null || isUntilCleared(config)) return Infinity;
  return mark.sinceMs + (config.retry === undefined ? config.failureMemoryMs : markMs);
}

/** Clears the failure mark if it has expired, or if the service's recovery elsewhere refutes it. */
export function expireMark(engine: Engine, service: ServiceRuntime): void {
  if (engine.nowMs < markEndsMs(service) && !hasRecoveredElsewhere(engine, service)) return;
  setFailureMark(service, null);
  persistChanged(engine, service);
}

/**
 * Returns true if a health check that failed here has also failed on the new owner, and now passes
 * there. Both failures then had a common cause, which is gone.
 */
function hasRecoveredElsewhere(engine: Engine, service: ServiceRuntime): boolean {
  const {mark} = service.retry;
  // `hasEnded` means that more than a health check has failed, so the cause may well be local.
  if (mark === null || mark.hasEnded === true) return false;
  const runner = runnerOf(engine, service, ['STARTED', 'FROZEN_START']);
  if (runner === null) return false;
  // `sharedWith` remembers the owner on which the check has failed too, until that owner recovers.
  if (service.ready.heard.get(runner)?.claim.hasFailed !== true) return mark.sharedWith === runner;
  setFailureMark(service, {...mark, sharedWith: runner});
  return false;
}

function unanswered(about: string): Check {
  return {about, word: 'unknown', detail: 'the check gave no answer'};
}

/**
 * Returns the pause before the next check. After a failed check the pauses start short and double,
 * unless `ready_interval` is set.
 */
function pauseMs(service: ServiceRuntime, {sinceMs}: Question): number {
  const {wantedMs, faultCount} = service.ready;
  if (wantedMs !== null) return sinceMs < wantedMs ? 0 : soonMs;
  const {election} = service.ready;
  const needsPrimary =
    election !== undefined && isVacant(election.roles) && service.state === 'STOPPED';
  if (needsPrimary && faultCount > 0) return Math.min(soonMs, intervalMs(service));
  const isRegular = faultCount === 0 || service.config.readyMs !== undefined;
  if (isRegular) return intervalMs(service);
  return backoff(soonMs, Math.min(faultCount - 1, 20), intervalMs(service));
}

/**
 * How long a check may wait in the daemon's queue. Once it exceeds its own timeout by this much,
 * the earlier answers no longer count.
 */
const queuedMsMax = 30_000;

/** Returns the time at which the running check becomes overdue, or Infinity if none is running. */
export function overdueMs({ready: {asked}, config}: ServiceRuntime): number {
  if (asked === null) return Infinity;
  return asked.sinceMs + queuedMsMax + Math.max(0, ...config.resources.map(({probeMs}) => probeMs));
}

/** Returns when the service's readiness must be evaluated again, even without an event. */
export function readyDueMs(service: ServiceRuntime): number {
  return Math.min(checkDueMs(service), markEndsMs(service));
}

/**
 * Returns when the next check may begin, or when the running one becomes overdue and so invalidates
 * a reported `ready`. Returns Infinity if neither applies.
 */
function checkDueMs(service: ServiceRuntime): number {
  const {asked, dueMs, sent} = service.ready;
  if (asked === null) return mayAsk(service) ? dueMs : Infinity;
  return sent.word === 'ready' && isDown(service.state) ? overdueMs(service) : Infinity;
}
