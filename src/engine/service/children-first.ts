/**
 * Delays the stop of a service until the services that depend on it have stopped. For example, if
 * `web` has `parents = db`, then `db` is the *parent* and `web` is its *child*, and `db` stops only
 * after `web`. In this file, `service` is always the parent. The child's side is in
 * follow-parents.ts.
 *
 * The parent first announces the state STOPPING, which makes its children stop on whichever node
 * they run. The parent then waits, and runs its own stop commands only when the children are down.
 * Because the parent is still running during that wait, anything that makes running unsafe ends the
 * wait at once.
 *
 * A stop is also deferred for a second reason. The *guard*, the process that enforces this node's
 * lease, may have suspended (paused) the service. The stop then waits briefly until the guard has
 * killed the paused processes, because a stop command must not wake them.
 *
 * In both cases `beginStop` stores a placeholder plan, and `awaitChildren` replaces it with the
 * real stop when the wait is over. A `Tie` is one dependency between a parent and a child.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import type {Cause, ServiceState} from '../../base/common/words.ts';
import {
  beginWaitMs,
  childrenWaitMs,
  startsMs,
  tiesToChildren,
  withAncestors,
  type Tie,
} from '../../config/service/order.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {findRival} from '../../ownership/rival.ts';
import {parentState} from '../placement/parent-state.ts';
import {stopsChild} from '../placement/parents-down.ts';
import {isUpState, stateIfReachable} from '../placement/relations.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {abortSidePlan, requestProbe, startPlan} from './plans.ts';

/** The reasons for a stop that is required for safety, and so never waits for the children. */
const safetyReasons: ReadonlySet<ReasonCode> = new Set([
  'lease-lost',
  'higher-epoch',
  'reservation-lost',
]);

/** How long the stop of a suspended service waits for the guard to kill its processes, in ms. */
const killMsMax = 2_000;

/**
 * Begins the stop of a service that has just changed from the state `from` to STOPPING. The stop is
 * deferred if children may have to stop first. It is also deferred if the guard has suspended the
 * service, until the guard has killed the processes, because a stop command must not wake them.
 */
export function beginStop(
  engine: Engine,
  service: ServiceRuntime,
  from: ServiceState,
  why: Cause,
): void {
  const {nowMs, config} = engine;
  const waitMs = childrenWaitMs(config.services, service.config.name);
  // If the stop is part of a switchover, extend the switchover's deadline by the possible delay.
  if (service.handUntilMs !== null) service.handUntilMs += orderingDelayMs(engine, service);
  const skipsChildren = waitMs === 0 || !isUpState(from) || safetyReasons.has(why.reason);
  if (skipsChildren && service.lease.suspension === null) {
    startPlan(engine, service, {type: 'stop', cause: why});
    return;
  }
  // Defer the stop, by storing a placeholder plan with `awaitsDependents`, and cancel any action on
  // individual resources. `awaitChildren` later decides which children to wait for, because that is
  // known only after the current command has been applied to all services.
  abortSidePlan(engine, service);
  service.plan = {
    id: '',
    kind: 'stop',
    startedMs: nowMs,
    budgetMs: waitMs,
    repair: false,
    aborted: false,
    awaitsDependents: true,
  };
  service.progress = null;
  persistChanged(engine, service);
}

/**
 * Returns the longest time, in ms, by which start and stop ordering can delay a move of the
 * service. It includes the service's parents, because they may be moving as well.
 */
export function orderingDelayMs({config: {services}}: Engine, {config}: ServiceRuntime): number {
  const family = withAncestors(services, config);
  const waitMs = Math.max(...family.map(({name}) => childrenWaitMs(services, name)));
  return family.length === 1 ? waitMs : waitMs + 2 * startsMs(family.slice(1));
}

/**
 * What the engine has found in its current evaluation of the service. `leaseLost` is true if the
 * service has lost its lease, and `reading` is a snapshot of the leases and the peers' liveness.
 */
export interface Review {
  readonly leaseLost: boolean;
  readonly reading: TurnEvidence;
}

/**
 * Begins a deferred stop once the children have stopped, the wait has timed out, or it is no longer
 * safe to keep the service running. Does nothing if no stop is deferred.
 */
export function awaitChildren(engine: Engine, service: ServiceRuntime, review: Review): void {
  const {plan, config} = service;
  if (plan?.awaitsDependents !== true) return;
  const {nowMs} = engine;
  // If the guard has suspended the processes but has not killed them yet, wait briefly for that.
  if (service.lease.suspension?.endedBy === null && nowMs < plan.startedMs + killMsMax) {
    service.waitUntilMs = plan.startedMs + killMsMax;
    return;
  }
  service.lease.endSuspension();
  const {nodeLease} = review.reading;
  const children = awaitedChildren(engine, service, review.reading);
  // A child that is still STARTED has only `beginWaitMs` to begin its stop. Any other child has the
  // whole time that is allowed for the children.
  const waitEndMsOf = ({state}: Child): number =>
    plan.startedMs + (state === 'STARTED' ? beginWaitMs : plan.budgetMs);
  const awaited = children.find((child) => nowMs < waitEndMsOf(child));
  const danger = whyUnsafeToWait(engine, service, review);
  // Keep waiting. Meanwhile the parent is still probed, and is evaluated again after one heartbeat
  // interval, or sooner if its lease requires a stop.
  if (awaited !== undefined && danger === null) {
    service.waiting = cause(
      'children-first',
      `its child ${awaited.name} on ${awaited.node} stops first`,
    );
    service.waitUntilMs = waitEndMsOf(awaited);
    const leaseMs = nodeLease.appliesTo(service) ? nodeLease.stopBeginsMs(service) : Infinity;
    service.relativesDueMs = Math.min(leaseMs, nowMs + engine.config.timing.beatMs);
    if (service.probes.dueMs <= nowMs) requestProbe(engine, service);
    return;
  }
  // The wait is over. Warn if children are still running, and begin the real stop.
  if (children.length > 0) {
    const names = children.map(({name, node}) => `${name} on ${node}`).join(', ');
    const why = danger ?? 'the wait has run out';
    const detail = `${config.name} stops before ${names}, because ${why}`;
    notice(engine, 'warning', service, cause('children-left', detail));
  }
  service.plan = service.waiting = service.waitUntilMs = null;
  engine.guard.changed.add(config.name);
  startPlan(engine, service, {type: 'stop', cause: service.cause});
}

/** Returns why it is unsafe to keep the service running while its children stop, or null. */
function whyUnsafeToWait(
  engine: Engine,
  service: ServiceRuntime,
  {leaseLost, reading}: Review,
): string | null {
  // A service is `doomed` once the guard has begun to stop or kill it.
  const isDoomed = engine.guard.doomed.has(service.config.name);
  if (leaseLost || isDoomed || reading.nodeLease.mustBeginStop(service)) return 'its lease ends';
  if (findRival(engine, service) !== null) return 'another node runs it too';
  const isLost = service.probe?.resources.some(({lost}) => lost === true) === true;
  return isLost ? 'another node has taken one of its resources' : null;
}

interface Child {
  readonly name: string;
  readonly node: NodeName;
  readonly state: ServiceState;
}

/**
 * Returns the children that are stopping or are about to stop. A child that is frozen, is
 * STOP_FAILED or runs on an unreachable node is left out, because it will not stop.
 */
function awaitedChildren(
  engine: Engine,
  {config}: ServiceRuntime,
  reading: TurnEvidence,
): readonly Child[] {
  // A dry run simulates only this node, so it must not wait for children on other nodes.
  const {isDryRun} = engine;
  return tiesToChildren(engine.config.services, config.name).flatMap((tie) => {
    const {name, nodes} = tie.child;
    // Skip a child that needs the parent on one particular other node (`parents = db@node2`). A tie
    // of the kind `beside` binds a child to the clone instance on its own node, so only this node
    // counts.
    if ((tie.node ?? engine.node) !== engine.node) return [];
    return (tie.kind === 'beside' || isDryRun ? [engine.node] : nodes).flatMap<Child>((node) => {
      const state = childState(engine, tie, node);
      if (state === 'STOPPING') return [{name, node, state}];
      const isAboutToStop =
        (state === 'STARTED' || state === 'STARTING' || state === 'START_READY') &&
        stopsChild(engine, tie) &&
        obeysStopOrdering(engine, node) &&
        parentState(engine, tie, {on: node, reading}) === 'down';
      return isAboutToStop ? [{name, node, state}] : [];
    });
  });
}

/**
 * Returns a child's state on `node`. A local child that a group move is about to stop counts as
 * STOPPING.
 */
function childState(engine: Engine, {child}: Tie, node: NodeName): ServiceState {
  const state = stateIfReachable(engine, child.name, node);
  const isAboutToMove =
    state === 'STARTED' && node === engine.node && isQueuedInGroupMove(engine, child);
  return isAboutToMove ? 'STOPPING' : state;
}

/**
 * Returns true if the named service belongs to a group move whose main service has not begun to
 * stop yet. That move stops the group's services in the right order by itself (companions.ts).
 */
export function isQueuedInGroupMove({moves}: Engine, {name}: Tie['child']): boolean {
  return moves.some(({first, along, isHanded}) => !isHanded && [first, ...along].includes(name));
}

/**
 * Returns true if `node` stops its children when their parent stops. A node does not do so if it is
 * frozen or is shutting down with `--keep`, or if no heartbeat has ever arrived from it.
 */
export function obeysStopOrdering({peers, facts, leaving}: Engine, node: NodeName): boolean {
  const peer = peers.get(node);
  if (facts.clusterFrozen !== null) return false;
  if (peer === undefined) return facts.frozen === null && leaving !== 'keeping';
  return !peer.frozen && peer.keepingUntilMs === null && peer.incarnation !== 0;
}
