/**
 * Builds the part of a service's status that only this node knows, such as why the service waits.
 *
 * A *probe* checks whether the service's resources are up. The *guard* is the separate process that
 * stops or suspends services when this node's lease expires. A helper that returns a `Pick<...>` is
 * spread into the larger view, and returns `{}` if it has nothing to show.
 */

import {repairViews} from './repair-view.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause} from '../../state/emit.ts';
import {unkillableResources, suspendMsOf, willSuspend} from '../guard/guard-abilities.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isInDoubt} from './link-losses.ts';
import type {LocalInstanceView, ResourceFaultView} from '../../state/view-local-instance.ts';
import {olderViews} from './inventory-view.ts';

/**
 * Returns the details that only this node knows about its instance of the service: why it waits,
 * its last probe, its faults, and the running action.
 */
export function localView(engine: Engine, service: ServiceRuntime): LocalInstanceView {
  const {nowMs} = engine;
  const {probe} = service;
  // The running action is for the whole service (`plan`) or for individual resources (`sidePlan`).
  const plan = service.plan ?? service.sidePlan;
  // `older` lists the resources that run with outdated settings.
  const older = olderViews(engine, service);
  const repairs = repairViews(engine, service);
  // `reach.waiting` and `reach.dueMs` describe the wait of a service that clients cannot reach on
  // this node. They are shown only if the service waits for nothing else.
  const untilMs = service.waiting === null ? service.reach.dueMs : service.waitUntilMs;
  return {
    cause: service.cause,
    waiting:
      knownWait(engine, service) ?? service.reach.waiting ?? pendingSwitchover(engine, service),
    waitMs: untilMs === null ? null : Math.max(0, untilMs - nowMs),
    verdicts: [...service.verdicts].map(([node, {verdict, atMs}]) => ({
      node,
      verdict,
      ageMs: nowMs - atMs,
    })),
    freeze: service.freeze,
    probe,
    probeAgeMs: service.probeAtMs === null ? null : nowMs - service.probeAtMs,
    verified: probe?.verifiable ?? false,
    progress: service.progress,
    ...(service.faults.length === 0 ? {} : {faults: faultViews(engine, service)}),
    ...(repairs.length > 0 && {repairs}),
    ...triesView(service),
    held: [...service.stoppedByOperator],
    ...(older.length > 0 && {older}),
    ...guardDeadlineView(engine, service),
    planAgeMs: plan === null ? null : nowMs - plan.startedMs,
    planBudgetMs: plan?.budgetMs ?? null,
    ...stepLimit(service),
  };
}

/**
 * Returns the deadline at which the guard process would suspend or end the service, if it has one.
 */
function guardDeadlineView(
  engine: Engine,
  service: ServiceRuntime,
): Pick<LocalInstanceView, 'hold'> {
  const endMs = engine.guard.deadlines.get(service.config.name);
  if (endMs === undefined) return {};
  const hold = {
    leftMs: Math.max(0, endMs - engine.nowMs),
    loose: unkillableResources(engine, service),
  };
  const limit = willSuspend(engine, service) && {suspendMs: suspendMsOf(engine, service)};
  return {hold: {...hold, ...limit, ...(service.lease.suspension !== null && {suspended: true})}};
}

/** Returns the timeout of the resource start or stop that is currently running. */
function stepLimit({progress, config}: ServiceRuntime): Pick<LocalInstanceView, 'stepLimitMs'> {
  const resource = progress && config.resources.find(({rid}) => rid === progress.rid);
  if (!progress || !resource) return {};
  return {stepLimitMs: progress.action === 'start' ? resource.startMs : resource.stopMs};
}

/**
 * Returns why the service is waiting. If a peer has stopped acknowledging our heartbeats, it may
 * have a one-way link or be dead, so no link is blamed until its next heartbeat decides that.
 */
function knownWait(engine: Engine, {waiting, config}: ServiceRuntime): Cause | null {
  if (waiting?.reason !== 'one-way') return waiting;
  // A peer is `proven` while it and this node receive each other's heartbeats.
  const peer = config.nodes
    .flatMap((node) => engine.peers.get(node) ?? [])
    .find((one) => isAlive(one) && !one.proven);
  if (peer === undefined || !isInDoubt(engine, peer)) return waiting;
  return cause('peer-silent-briefly', `waiting for the next heartbeat of ${peer.name}`);
}

/**
 * Returns the reason if a switchover is still waiting for its target to become ready. It is shown
 * in the status because the switchover continues even after the operator's command has returned.
 */
function pendingSwitchover({preparing}: Engine, {ready}: ServiceRuntime): Cause | null {
  // `asks` is true while a switchover of this service waits for fresh readiness checks. `shown` is
  // the last progress message that the operator was sent.
  const move = ready.asks ? preparing.find(({shown}) => shown !== '') : undefined;
  if (move === undefined) return null;
  return cause('move-waits', `${move.command.verb} by ${move.actor} is pending: ${move.shown}`);
}

/** Returns how often the start has failed, unless a known `obstacle` prevented it. */
function triesView({state, retry}: ServiceRuntime): Pick<LocalInstanceView, 'tries'> {
  const isFailure = state === 'START_FAILED' && retry.obstacle === null;
  return isFailure && retry.failures !== null ? {tries: retry.failures.count} : {};
}

/** Returns the faults of the service's resources, each with its age. */
function faultViews({nowMs}: Engine, {faults}: ServiceRuntime): readonly ResourceFaultView[] {
  return faults.map(({rid, kind, detail, severity, sinceMs}) => ({
    rid,
    kind,
    detail,
    severity,
    ageMs: nowMs - sinceMs,
  }));
}
