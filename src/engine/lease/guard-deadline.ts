/**
 * Decides whether a service needs a deadline in the guard, and what that deadline is. The guard is
 * a separate process that suspends or kills a service at a deadline, even if the daemon hangs, so
 * that no service outlives this node's lease (docs/safety.md).
 *
 * `refreshDeadline` takes these steps for one service:
 * 1. If the service is down, forget what the guard did to its last run. If it runs although the
 *    guard has begun to end it (`doomed`), make the engine stop it too.
 * 2. If the service is suspended (its processes are paused and its addresses removed), repeat the
 *    deadline at which that happened.
 * 3. Give it no deadline if it is down, or if the other nodes know that they must not take it over.
 * 4. Otherwise compute the deadline. For a service that needs a lease, it follows from the end of
 *    the lease (scope `service`). A service of class `address` has no lease, and only loses its IP
 *    addresses when this node's heartbeats stop (scope `addresses`).
 * 5. Drop the result if the guard has already enforced that deadline.
 *
 * For example, `db` runs on node1, and an operator freezes it, which forbids automatic takeovers.
 * node2 would still take over until it learns of the freeze, so `db` keeps its deadline until then.
 * Such a freeze of one service shows in `service.freeze` and in the state FROZEN_START. A freeze of
 * this node or of the cluster covers all services, and shows in `guard.announcedFreezeOrKeep`.
 *
 * `nodeLease` holds two views of this node's lease. `proven` is what this daemon has obtained
 * itself, and `presumed` also assumes that a new daemon had a lease at the moment of its start.
 * "Keep" refers to `ha daemon stop --keep`, which leaves the services running without a daemon.
 */

import type {ServiceDeadline} from '../../guard/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {confirmationsReplaceLease} from '../../ownership/alone.ts';
import {
  addressesEndMs,
  deadlineOf,
  type BothLeases,
  isReportStored,
} from '../../ownership/deadline.ts';
import {isDown} from '../../state/reports.ts';
import {hasAwaitingMirror} from '../../replica/scheme.ts';
import {schemeOf, type ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {recoveredEndMs} from '../guard/recovered.ts';
import {allPeersRespectFreeze, isAnnouncementKnown} from './spared.ts';
import {mayRunAndBeTakenOver, peersUnawareOfKeep} from '../guard/takeover-risk.ts';
import {suspendMsOf, willSuspend, noteWhetherUnguarded} from '../guard/guard-abilities.ts';

/**
 * Recomputes the service's deadline, and stores it in `guard.deadlines`. Returns the deadline to
 * send to the guard, or null if the service needs none.
 */
export function refreshDeadline(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: BothLeases,
): Omit<ServiceDeadline, 'services'> | null {
  const {guard} = engine;
  const {name} = service.config;
  // `isBound` is true if the service may run only with a lease.
  const isBound = nodeLease.presumed.appliesTo(service);
  // Step 1: forget the guard's actions on an ended run, or make the engine stop a doomed service.
  if (isDown(service.state) || service.state === 'START_READY') {
    if (guard.doomed.has(name)) markDirty(engine, service);
    for (const known of [guard.expiredDeadlines, guard.doomed, guard.measured]) known.delete(name);
    service.lease.endSuspension();
  }
  if (guard.doomed.has(name) && isRunningOrStarting(service)) {
    service.lease.noteLost(true);
    markDirty(engine, service);
  }
  noteWhetherFollowsRenewals(engine, service, isBound);
  noteWhetherUnguarded(engine, service, isBound);
  // Step 2: a suspended service keeps its old deadline, until the guard kills it (`endedBy`).
  if (service.lease.suspension?.endedBy === null) return deadlineWhileSuspended(engine, service);
  // Steps 3 to 5: compute the deadline, if one is needed and has not been enforced already.
  const deadline = needsDeadline(engine, service)
    ? computeDeadline(engine, service, {nodeLease, isBound})
    : null;
  if (deadline === null || isAlreadyEnforced(engine, name, deadline)) {
    guard.deadlines.delete(name);
    guard.recovered.delete(name);
    return null;
  }
  guard.expiredDeadlines.delete(name);
  guard.deadlines.set(name, deadline.endMs);
  return deadline;
}

/**
 * Sets `guard.followsLeases` if a lease renewal could move this service's deadline, so that
 * renewals must be sent to the guard. A stopped service has no deadline. A running service that
 * needs no lease has a deadline that follows only our heartbeats, except while we announce a freeze
 * or a shutdown with `--keep`.
 */
function noteWhetherFollowsRenewals(
  {guard}: Engine,
  {state}: ServiceRuntime,
  isBound: boolean,
): void {
  const ignoresRenewals = !isBound && state === 'STARTED' && guard.announcedFreezeOrKeep === null;
  guard.followsLeases ||= !ignoresRenewals && !isDown(state);
}

/**
 * Returns the deadline of a suspended service. It is the deadline that has already passed, so that
 * a replacement guard also suspends the service.
 */
function deadlineWhileSuspended(
  engine: Engine,
  service: ServiceRuntime,
): Omit<ServiceDeadline, 'services'> {
  const {endMs, givenUpBy} = service.lease.suspension!;
  const isStopping =
    service.state === 'STOPPING' || service.plan?.aborted === true || givenUpBy !== undefined;
  engine.guard.deadlines.set(service.config.name, endMs);
  return {
    scope: 'service',
    isStopping,
    stopMs: endMs,
    endMs,
    isSuspended: true,
    ...actionAtDeadline(engine, service),
  };
}

/**
 * Returns what happens at the deadline: whether the service may be suspended, or must be killed
 * because another node has taken it over.
 */
function actionAtDeadline(
  engine: Engine,
  service: ServiceRuntime,
): Pick<ServiceDeadline, 'suspendMs' | 'isTaken'> {
  const suspendMs = suspendMsOf(engine, service);
  const {reason} = service.lease.suspension?.givenUpBy ?? service.cause;
  // `higher-epoch` means that another node has started the service more recently than this one.
  if (reason === 'higher-epoch' && service.state !== 'STARTED') return {isTaken: true};
  return suspendMs > 0 ? {suspendMs} : {};
}

/**
 * Returns true if the guard has already enforced the service's deadline, and no new lease has been
 * obtained since. A slightly later deadline does not count if it has passed too, which happens when
 * a disk write completed while the daemon hung.
 */
function isAlreadyEnforced(
  {guard, nowMs}: Engine,
  name: ServiceName,
  deadline: Omit<ServiceDeadline, 'services'>,
): boolean {
  const enforcedMs = guard.expiredDeadlines.get(name);
  return enforcedMs !== undefined && (deadline.endMs <= enforcedMs || deadline.stopMs <= nowMs);
}

/**
 * Computes the deadline of a service, or returns null if it needs none. `stopMs` is when the stop
 * must begin, and `endMs` is when the service must be gone. `isBound` is true if the service needs
 * a lease. Among the other services, only those of class `address` get a deadline, at which the
 * guard removes their addresses.
 */
function computeDeadline(
  engine: Engine,
  service: ServiceRuntime,
  {nodeLease, isBound}: {readonly nodeLease: BothLeases; readonly isBound: boolean},
): Omit<ServiceDeadline, 'services'> | null {
  const {state, plan, config} = service;
  const isStopping =
    (state === 'STOPPING' && plan?.awaitsDependents !== true) || plan?.aborted === true;
  if (isBound) {
    // No lease is needed if an operator has confirmed that all other nodes are dead, and no disk or
    // witness works on which their return could be seen.
    if (confirmationsReplaceLease(engine)) return null;
    // Only a lease that this daemon has obtained may move the deadline later than `lastMs`, which
    // is the previous deadline. That deadline may be pending, already enforced, or saved by the
    // previous daemon.
    const {deadlines, expiredDeadlines} = engine.guard;
    const currentEndMs =
      deadlines.get(config.name) ?? expiredDeadlines.get(config.name) ?? Infinity;
    const suspends = (): boolean => willSuspend(engine, service);
    const lastMs = Math.min(
      currentEndMs,
      recoveredEndMs(engine, service, {...nodeLease, suspends}),
    );
    const times = deadlineOf(engine, service, {nodeLease, lastMs});
    if (times.endMs === Infinity) return null;
    const action = actionAtDeadline(engine, service);
    // After a takeover, the writes to a volume stay blocked, and prevent its unmount. A new lease
    // does not postpone the deadline then, so that the guard ends such a stop.
    const mayHang = action.isTaken === true && hasAwaitingMirror(schemeOf(service));
    const endMs = Math.min(times.endMs, mayHang ? currentEndMs : Infinity);
    const stopMs = Math.min(times.stopMs, endMs);
    return {scope: 'service', isStopping, ...times, stopMs, endMs, ...action};
  }
  const endMs = config.serviceClass === 'address' ? addressesEndMs(engine, service) : null;
  return endMs === null ? null : {scope: 'addresses', isStopping, stopMs: endMs, endMs};
}

/** Returns true if the service runs, or has a start in progress that was not aborted. */
function isRunningOrStarting({state, plan}: ServiceRuntime): boolean {
  return state === 'STARTED' || (state === 'STARTING' && plan?.aborted !== true);
}

/**
 * Returns true if the service needs a deadline, because it may be running here and another node
 * could take it over.
 *
 * A freeze, a failed stop and `ha daemon stop --keep` each forbid a takeover, but only on nodes
 * that know of them. So an existing deadline remains until the other nodes know. After that, the
 * service gets no new deadline, not even from the next daemon.
 */
function needsDeadline(engine: Engine, service: ServiceRuntime): boolean {
  const {guard} = engine;
  const {state, freeze, failed, interrupted} = service;
  const hadDeadline = guard.deadlines.has(service.config.name);
  if (isDown(state) || state === 'START_READY') return false;
  // Our heartbeats may be announcing a freeze of this node or the cluster (`isKeep` is false), or a
  // shutdown with `--keep` (`isKeep` is true).
  const {announcedFreezeOrKeep} = guard;
  // No deadline is needed once the peers have acknowledged the shutdown, or can read it from the
  // heartbeat disks or the witness.
  const isShutdownKnown =
    announcedFreezeOrKeep?.isKeep === true &&
    (peersUnawareOfKeep(engine).length === 0 || isReportStored(engine, announcedFreezeOrKeep.atMs));
  if (isShutdownKnown) return false;
  // A service in an unknown state keeps its deadline. If it has none, it gets one if it may be
  // running and a takeover is allowed.
  if (state === 'UNKNOWN') {
    const isTakeoverForbidden =
      freeze !== null || failed === 'stop' || announcedFreezeOrKeep !== null;
    const mayBeRunning = (): boolean =>
      interrupted !== null || mayRunAndBeTakenOver(engine, service);
    return hadDeadline || (!isTakeoverForbidden && mayBeRunning());
  }
  // A service that is frozen, or whose stop has failed, keeps its deadline until the other nodes
  // know of that state.
  if (state === 'FROZEN_START' || state === 'STOP_FAILED') {
    const announced = {sequence: service.announcement.sequence, atMs: service.sinceMs};
    return hadDeadline && !isAnnouncementKnown(engine, service, announced);
  }

  // In all other states the service needs a deadline, unless this node is frozen and all peers
  // respect freezes.
  if (announcedFreezeOrKeep?.isKeep !== false || !allPeersRespectFreeze(engine)) return true;
  // This node is frozen, so the deadline is needed only until the other nodes know of the freeze.
  return (
    (hadDeadline || state === 'STARTING') &&
    !isAnnouncementKnown(engine, service, announcedFreezeOrKeep)
  );
}
