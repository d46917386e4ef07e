/**
 * Asks the resources of a service that does not run here whether they could start, and keeps their
 * answers. No answer starts or stops anything.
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
import {answered, type Question} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {isVacant} from '../../base/common/roles.ts';
import {setMark} from '../service/failed-start.ts';

/** Without the key `ready_interval`, a check is as frequent as the probe of a stopped service. */
const monitorFactor = 6;
const unmonitoredMs = 60_000;
/** The pause between checks during a planned move, and the first one after a fault was found. */
const soonMs = 2_000;

function intervalMs({config}: ServiceRuntime): number {
  return config.readyMs ?? (monitorFactor * config.monitorMs || unmonitoredMs);
}

/** False while something happens to the service here. A service with one node has no takeover. */
function mayAsk({state, plan, side, probes, config, retry, ready}: ServiceRuntime): boolean {
  if (!isDown(state) || plan !== null || side !== null || config.removed === true) return false;
  // A promotion waits for the answer, and a probe may hang on the primary that is gone.
  if (ready.election !== undefined && isVacant(ready.election.roles)) return true;
  return retry.obstacle?.isAsked === true || (!probes.isRunning && config.nodes.length > 1);
}

export function askResources(engine: Engine, service: ServiceRuntime): void {
  const {ready, retry, config, planCount} = service;
  followEvents(engine, service);
  if (ready.asked !== null || !mayAsk(service)) return;
  const only = retry.obstacle?.isAsked === true ? retry.obstacle.refusedBy : null;
  if (only === null && engine.nowMs < ready.dueMs) return;
  const sent = ready.election && {roles: ready.election.roles};
  ready.asked = {sinceMs: engine.nowMs, planCount, only, ...sent};
  // An event during the check makes another one due.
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

/** A check is due after an action here, a start elsewhere, a reload, and when another node asks. */
function followEvents(engine: Engine, service: ServiceRuntime): void {
  const {ready, planCount, config} = service;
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
  // The node may have been worked on during a freeze or a drain. A running check began before.
  if (ready.lifts !== service.reprobe.request.lifts && ready.asked === null) {
    ready.lifts = service.reprobe.request.lifts;
    ready.dueMs = 0;
  }
  const isWanted = [...engine.peers.values()].some(
    (peer) => isAlive(peer) && ready.heard.get(peer.name)?.claim.asks === true,
  );
  if (isWanted && ready.wantedMs === null) {
    ready.dueMs = 0;
    // The check follows the probe, which tells whether the standby resources still run.
    if (standbyOf(service).length > 0 && mayAsk(service)) requestProbe(engine, service);
  }
  ready.wantedMs = isWanted ? (ready.wantedMs ?? engine.nowMs) : null;
}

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
  // An action has begun since, so the answers are about the past.
  if (asked.planCount !== service.planCount) return;
  if (asked.only !== null) return onObstacle(service, input.checks);
  for (const {rid, disabled} of service.config.resources) {
    if (disabled) continue;
    const check = input.checks.find(({about}) => about === rid) ?? unanswered(rid);
    ready.answers.set(rid, answered(ready.answers.get(rid) ?? null, check, engine.nowMs));
  }
  ready.beganMs = asked.sinceMs;
  if (ready.election !== undefined) ready.election.measured = asked;
  followMark(engine, service, input.checks);
  ready.faultCount = weakestOf(input.checks) === null ? 0 : ready.faultCount + 1;
  ready.dueMs = Math.min(ready.dueMs, engine.nowMs + pauseMs(service, asked));
}

/** A check that passes says nothing about a failure, unless it has seen a fault since. */
function followMark(engine: Engine, service: ServiceRuntime, checks: readonly Check[]): void {
  const {retry} = service;
  if (retry.mark === null || checks.length === 0) return;
  const word = weakestOf(checks)?.word;
  if (word === 'not-ready') setMark(service, {...retry.mark, isSeen: true});
  else if (word === undefined && retry.mark.isSeen) setMark(service, null);
  persistChanged(engine, service);
}

/** Only a start could show more, and none may ever come. So a mark ends after this time, ms. */
export const markMs = 300_000;

function markEndsMs({retry: {mark}, config}: ServiceRuntime): number {
  if (mark === null || isUntilCleared(config)) return Infinity;
  return mark.sinceMs + (config.retry === undefined ? config.failureMemoryMs : markMs);
}

export function expireMark(engine: Engine, service: ServiceRuntime): void {
  if (engine.nowMs < markEndsMs(service) && !isMendedElsewhere(engine, service)) return;
  setMark(service, null);
  persistChanged(engine, service);
}

/** A check that has failed here, then on the active node, and passes there now, had one cause. */
function isMendedElsewhere(engine: Engine, service: ServiceRuntime): boolean {
  const {mark} = service.retry;
  if (mark === null || mark.hasEnded === true) return false;
  const runner = runnerOf(engine, service, ['STARTED', 'FROZEN_START']);
  if (runner === null) return false;
  if (service.ready.heard.get(runner)?.claim.hasFailed !== true) return mark.sharedWith === runner;
  setMark(service, {...mark, sharedWith: runner});
  return false;
}

function unanswered(about: string): Check {
  return {about, word: 'unknown', detail: 'the check gave no answer'};
}

/** After a fault the pauses begin short and double, unless the configuration names the interval. */
function pauseMs(service: ServiceRuntime, {sinceMs}: Question): number {
  const {wantedMs, faultCount} = service.ready;
  if (wantedMs !== null) return sinceMs < wantedMs ? 0 : soonMs;
  const {election} = service.ready;
  const isOpen = election !== undefined && isVacant(election.roles) && service.state === 'STOPPED';
  if (isOpen && faultCount > 0) return Math.min(soonMs, intervalMs(service));
  const isRegular = faultCount === 0 || service.config.readyMs !== undefined;
  if (isRegular) return intervalMs(service);
  return backoff(soonMs, Math.min(faultCount - 1, 20), intervalMs(service));
}

/** A check waits for a free place. If it takes this much longer than it may, no answer counts. */
const queuedMsMax = 30_000;

/** When the running check is overdue. Infinity if none runs. */
export function overdueMs({ready: {asked}, config}: ServiceRuntime): number {
  if (asked === null) return Infinity;
  return asked.sinceMs + queuedMsMax + Math.max(0, ...config.resources.map(({probeMs}) => probeMs));
}

/** When the readiness of the service must be checked again, even without an event. */
export function readyDueMs(service: ServiceRuntime): number {
  return Math.min(checkDueMs(service), markEndsMs(service));
}

function checkDueMs(service: ServiceRuntime): number {
  const {asked, dueMs, sent} = service.ready;
  if (asked === null) return mayAsk(service) ? dueMs : Infinity;
  return sent.word === 'ready' && isDown(service.state) ? overdueMs(service) : Infinity;
}
