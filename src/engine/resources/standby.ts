/**
 * Keeps resources with `standby = yes` up on the nodes that do not run the service. OpenSVC calls
 * them `standby` or `always_on`. They may be up on several nodes at once, so starting them needs no
 * proof that another node is down.
 *
 * A standby resource that is down is started, with at least two attempts. After that, the pauses
 * grow as they do after a failed start of the service. The backoff is reset when an operator acts,
 * or when another node has started the service, because a database replica may need a running
 * primary.
 *
 * `service.plan` is a running action on the whole service, and `service.sidePlan` one on individual
 * resources. `service.stoppedByOperator` lists the resources that an operator has stopped.
 *
 * A *probe* checks which resources are up, and a `rid` is the id of a resource. This file also
 * stops the standby resources, when the daemon shuts down or an operator stops the service with
 * `--force`.
 */

import {repairDelaysOf} from '../../config/service/repair-policy.ts';
import type {PlanOutcome} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {hasRoles} from '../../replica/roles.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {answer, cause, notice} from '../../state/emit.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {abortSidePlan} from '../service/plans.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import {countRestart, restartsOf} from './restart-limits.ts';
import {beginSidePlan, closeOrder, endSidePlan, standbyOf} from './resource-plans.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {isAlive} from '../../state/peer.ts';
import {isDead, isFailureTolerated, isWanted, policyFor} from './dead-resources.ts';
import {forbidden} from '../../ownership/own-conditions.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {askPermit} from '../service/permits.ts';
import {followersOf} from '../../failover/plan.ts';
import {pauseAfter} from '../service/retry-pace.ts';

/**
 * Starts the standby resources that are down, for a service that does not run here. After an action
 * on the service, nothing is started until a new probe has shown the state of the resources.
 */
export function startStandbyResources(engine: Engine, service: ServiceRuntime): void {
  const standby = standbyOf(service);
  const {probe, plan, sidePlan, probes} = service;
  const isBusy = probes.isRunning || plan !== null || sidePlan !== null;
  if (standby.length === 0 || probe === null || isBusy) return;
  // Start nothing if, for example, the service is frozen or this node is drained.
  if (forbidden(engine, service) !== null) return;
  resetAttemptsOnNewStart(engine, service, standby);
  const due: ResourceId[] = [];
  for (const one of probe.resources) {
    if (!standby.includes(one.rid) || !isWanted(service, one.rid)) continue;
    // Skip a resource that has not failed, or has not yet failed `check_failures` checks
    // (`isFailureTolerated`).
    if (!isDead(one) || isFailureTolerated(service, one.rid) || isIgnored(service, one.rid))
      continue;
    const dueMs = nextTryMs(engine, service, one.rid);
    if (dueMs <= engine.nowMs) due.push(one.rid);
    else service.probes.planBy(dueMs);
  }
  if (due.length === 0) return;
  startStandby(engine, service, due);
  // This node's bid in the election of a primary is not final while its instance is being started.
  if (service.ready.election !== undefined) markDirty(engine, service);
}

/** Returns true if a check has found the resource up since it was last stopped or restarted. */
const wasUp = ({checks}: ServiceRuntime, rid: ResourceId): boolean =>
  checks.get(rid)?.wasUp === true;

/**
 * Returns true if the resource has failed and its `on_fail` setting says not to repair it. That
 * setting does not apply to a resource that has never been up, because its first start is no
 * repair.
 */
function isIgnored(service: ServiceRuntime, rid: ResourceId): boolean {
  return wasUp(service, rid) && policyFor(service, rid).idleBy === 'on_fail';
}

/** Returns when the next attempt to start a standby resource is due. */
function nextTryMs(engine: Engine, service: ServiceRuntime, rid: ResourceId): number {
  const {left, dueMs} = restartsOf(engine, service, rid);
  const known = service.restarts.get(rid);
  // If the last start left the program running but failing its check, another start would probably
  // do the same, so use the longest pause. A service with a primary and standbys (`hasRoles`) is
  // exempt from this.
  const wouldFailAgain = service.checks.get(rid)?.isAiling === true && !wasUp(service, rid);
  if (wouldFailAgain && known !== undefined && !hasRoles(service.config)) {
    return known.atMs + repairDelaysOf(service.config).retryDelayMaxMs;
  }
  if (left > 0 || known === undefined) return dueMs;
  // No restarts are left, so back off. The first two attempts do not lengthen the pause.
  return Math.max(
    dueMs,
    known.atMs + pauseAfter(Math.max(0, known.count - 2), repairDelaysOf(service.config)),
  );
}

/**
 * Resets the standby resources' count of start attempts when another node has started the service.
 * To notice that, it keeps the name of the node that runs the service in `service.activePeer`.
 */
function resetAttemptsOnNewStart(
  engine: Engine,
  service: ServiceRuntime,
  standby: readonly ResourceId[],
): void {
  const name = peerRunningService(engine, service, ['STARTED', 'FROZEN_START']);
  const last = service.activePeer === null ? undefined : engine.peers.get(service.activePeer);
  // If the node that ran the service is unreachable, it may still be running it. Keep `activePeer`,
  // so that the node's return is not mistaken for a new start of the service.
  if (name === null && last !== undefined && !isAlive(last)) return;
  if (name !== null && name !== service.activePeer)
    for (const rid of standby) service.restarts.delete(rid);
  service.activePeer = name;
}

/**
 * Starts the standby resources `due` if the ownership rules permit it (`askPermit`), and counts the
 * attempt as a restart. Standby resources that must be restarted together with one of them (its
 * `followers`) are included.
 */
function startStandby(engine: Engine, service: ServiceRuntime, due: readonly ResourceId[]): void {
  const answered = askPermit(
    'start.standby',
    new StartRequest(engine, service, new TurnEvidence(engine)),
  );
  if (!answered.ok) return;
  const followers = followersOf(
    service.config,
    due.filter((rid) => wasUp(service, rid)),
  )
    .filter(({rid, standby}) => standby && isWanted(service, rid))
    .map(({rid}) => rid);
  const rids = [...new Set([...due, ...followers])];
  for (const rid of due) countRestart(engine, service, rid);
  const text = `starting ${rids.join(', ')}, which must run on every node`;
  const why = cause('standby-started', text);
  notice(engine, 'info', service, why);
  const order = {kind: 'start', purpose: 'standby', rids, order: null, next: null, why} as const;
  const error = beginSidePlan(engine, service, {...order, followers, permit: answered.permit});
  if (error !== null) notice(engine, 'alarm', service, cause('standby-failed', error.message));
}

/**
 * Stops the service's standby resources, which a normal stop leaves running. Called when the daemon
 * shuts down, or when an operator stops the service with `--force`.
 */
export function stopStandby(engine: Engine, service: ServiceRuntime): void {
  const rids = standbyOf(service);
  if (rids.length === 0 || service.plan !== null) return;
  settleRunningAction(engine, service, rids);
  const why = cause('operator-order', `${rids.join(', ')}: stopped together with the service`);
  beginSidePlan(engine, service, {
    kind: 'stop',
    purpose: 'standby',
    rids,
    order: null,
    next: null,
    why,
  });
}

/**
 * Clears the way for a stop of the standby resources, if another action on individual resources is
 * still running. If that action is a start, it is cancelled. If it is a stop, it runs to its end,
 * because it may be marking a replica as outdated. In both cases, the command that requested the
 * action (its `order`) gets its response now.
 */
function settleRunningAction(
  engine: Engine,
  service: ServiceRuntime,
  standby: readonly ResourceId[],
): void {
  const {sidePlan, config} = service;
  if (sidePlan === null) return;
  const [part, follows] = [sidePlan.rids.join(', '), `${standby.join(', ')} will be stopped next`];
  if (sidePlan.kind === 'start') abortSidePlan(engine, service);
  const isStartCancelled = sidePlan.kind === 'start' || sidePlan.next === 'start';
  const final = isStartCancelled
    ? answer(exitCodes.failed, `the start of ${part} was cancelled, because ${follows}`)
    : answer(exitCodes.running, `the stop of ${part} has not finished yet; ${follows}`);
  closeOrder(engine, sidePlan.order, {...final, text: `${config.name}: ${final.text}`});
}

/**
 * Makes a stop with `--force` also stop the standby resources, which normally stay up. If the
 * service runs here, they are stopped together with the service. Otherwise they are stopped now. In
 * both cases they stay down until an operator starts them.
 */
export function forceStandby(engine: Engine, service: ServiceRuntime): void {
  for (const rid of standbyOf(service)) service.stoppedByOperator.add(rid);
  // The `instance` part of a promotable resource is the program that runs on every node, as the
  // primary or as a standby. If the service is frozen, that part is not marked as stopped by the
  // operator, because the freeze already keeps it down. It then starts again on every node when the
  // service does.
  for (const {rid, part} of service.config.resources) {
    if (part !== 'instance' || service.freeze === null) continue;
    service.stoppedByOperator.delete(rid);
    service.restarts.delete(rid);
  }
  const {state} = service;
  const runs = state !== 'STOPPED' && state !== 'START_FAILED' && state !== 'FROZEN_STOP';
  service.stopAll = runs;
  if (!runs) stopStandby(engine, service);
}

/**
 * Handles the result of a start or stop of standby resources. A failure is logged as a warning, or
 * as an alarm once no restarts are left. A standby that waits for its primary has not failed, and
 * is started again when the primary runs (`resetAttemptsOnNewStart`).
 */
export function standbyEnded(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const isDone = outcome.kind === 'done';
  const why = cause(isDone ? 'standby-started' : 'standby-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  if (isDone || side.aborted) return;
  if (outcome.awaitsPrimary === true) return notice(engine, 'info', service, why);
  const isOver = side.rids.every((rid) => restartsOf(engine, service, rid).left === 0);
  const rids = side.rids.join(',');
  const hint =
    `; it is retried with growing pauses. To retry now: ha start ${service.config.name} --rid ` +
    `${rids} --node ${engine.node}`;
  const detail = `${outcome.detail}${isOver && side.kind === 'start' ? hint : ''}`;
  notice(engine, isOver ? 'alarm' : 'warning', service, cause('standby-failed', detail));
}
