/**
 * Sends the guard a deadline for each service that another node could take over, and handles the
 * guard's reports (docs/safety.md). The guard is a separate process that suspends or kills a
 * service at its deadline, even if the daemon hangs.
 *
 * For example, while `db` runs here, the daemon keeps moving its deadline to the end of this node's
 * renewed lease. If the daemon hangs, the deadline stops moving, and the guard suspends or kills
 * `db` before another node may start it. The deadline is removed when `db` stops, or when the other
 * nodes know that they must not take it over.
 */

import {
  leasedResources,
  reachOf,
  resetBarrier,
  sharesMachine,
  suspendLimitMs,
} from '../../config/times/guard.ts';
import {addressHoldMs} from '../../config/times/inequalities.ts';
import type {
  LeaseRequestTimes,
  GuardNews,
  GuardReport,
  ServiceDeadline,
} from '../../guard/types.ts';
import type {Frame} from '../../heartbeat/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {
  hasMedium,
  mediumMayShowShortLease,
  isAlone,
  confirmationsReplaceLease,
} from '../../ownership/alone.ts';
import {addressesEndMs, deadlineOf, type BothLeases} from '../../ownership/deadline.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {isLeased, longLeaseDeadlines, mayAttestP3, NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/claims.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, markDirty, type Engine} from '../../state/state.ts';
import {onRecovered, recoveredEndMs} from './recovered.ts';
import {
  allPeersRespectFreeze,
  isAnnouncementKnown,
  isAnnouncementStored,
  noteAnnouncedFreezeOrKeep,
} from './spared.ts';
import {isKeepKnown, mayRunAndBeTakenOver} from './watchdog.ts';

/** Returns why the guard would not reset this node, or null if it would. */
export function whyGuardCannotReset({config, node, guard}: Engine): string | null {
  return resetBarrier(config, node) ?? guard.resetFault;
}

/** Returns the heartbeat field that tells the peers whether the guard can end all our services. */
export function guardFlags({guard, config}: Engine): Pick<Frame, 'guard'> {
  if (guard.state === 'off' || sharesMachine(config)) return {};
  return {guard: guard.unguarded.size === 0 ? 'whole' : 'partial'};
}

/**
 * Returns the resources that the guard cannot kill, so that only their own stop command or a reset
 * of the node ends them. Until the running service has been examined, every resource that might be
 * of that kind is included.
 */
export function unkillableResources({guard}: Engine, {config}: ServiceRuntime): readonly string[] {
  const possiblyUnkillable = () =>
    leasedResources(config).filter((one) => reachOf(one) !== 'always');
  return guard.measured.get(config.name)?.loose ?? possiblyUnkillable().map(({rid}) => rid);
}

/**
 * Returns for how many ms the guard may keep the service suspended after its deadline. Returns 0 if
 * the service must be stopped instead.
 */
export function suspendMsOf(engine: Engine, service: ServiceRuntime): number {
  const {state, plan, owner, failed, interrupted, config} = service;
  const runs = state === 'STARTED' || state === 'FROZEN_START' || state === 'UNKNOWN';
  if (!runs || !owner || !isLeased(engine, service) || (plan ?? failed ?? interrupted) !== null)
    return 0;
  if (engine.guard.doomed.has(config.name)) return 0;
  return suspendLimitMs(engine.config, config, mayAttestP3(engine));
}

/**
 * Returns true if the guard will suspend the service, rather than stop it, when the lease expires.
 */
export function willSuspend(engine: Engine, service: ServiceRuntime): boolean {
  const {state, measured, deadlines} = engine.guard;
  const {name} = service.config;
  const isGuardAble =
    state === 'holding' && measured.get(name)?.canSuspend === true && deadlines.has(name);
  return isGuardAble && suspendMsOf(engine, service) > 0;
}

/**
 * Sends the guard its updated deadlines. A full update covers all services, and a partial update
 * only those that have changed. The engine calls this once per step, before heartbeats are sent.
 * `beat` is true if a regular heartbeat is due.
 */
export function sendGuardDeadlines(engine: Engine, reading: TurnEvidence, beat: boolean): void {
  const {guard, nowMs} = engine;
  if (beat) guard.beatMs = nowMs;
  if (guard.state === 'off') return;
  const {beatMs, stallMs} = engine.config.timing;
  // Check whether a renewal has extended the lease by at least half a heartbeat interval since the
  // last full update. This compares sums of expiry times, which grow with each renewal. The check
  // is skipped if no deadline depends on the lease (`followsLeases`).
  let proven = guard.followsLeases ? new NodeLease(engine, 'proven') : null;
  const isRenewed =
    proven !== null && Math.abs(proven.sumOfExpiries - guard.lastLeaseSum) >= beatMs / 2;
  // The guard must be told whether all other nodes are off, so a change requires a full update.
  const alone = guard.state === 'holding' && isAlone(engine);
  if (alone !== guard.isAlone) guard.needsFullUpdate = true;
  guard.isAlone = alone;
  const isFullUpdate = beat || isRenewed || guard.needsFullUpdate || engine.leaving === 'keeping';
  if (!isFullUpdate && guard.changed.size === 0) return;
  // The `proven` lease is what this daemon has obtained itself. The `presumed` lease also includes
  // the time that a newly started daemon is assumed to have left from its predecessor.
  proven ??= new NodeLease(engine, 'proven');
  const nodeLease = {presumed: reading.nodeLease, proven};
  const ask = longLeaseFallbackOf(engine);
  if (isFullUpdate) guard.followsLeases = ask !== null;
  noteAnnouncedFreezeOrKeep(engine);
  // Compute the deadlines. Services with the same deadline and action share one entry.
  const changed = () => [...guard.changed].flatMap((name) => engine.byName.get(name) ?? []);
  const terms: (ServiceDeadline & {readonly services: ServiceName[]})[] = [];
  const released: ServiceName[] = [];
  for (const service of isFullUpdate ? engine.services : changed()) {
    const deadline = refreshDeadline(engine, service, nodeLease);
    if (deadline === null) released.push(service.config.name);
    else {
      const same = terms.findLast((one) =>
        deadlineFields.every((key) => one[key] === deadline[key]),
      );
      if (same === undefined) terms.push({services: [service.config.name], ...deadline});
      else same.services.push(service.config.name);
    }
  }
  if (isFullUpdate) forgetRemoved(engine);
  if (isFullUpdate) guard.lastLeaseSum = proven.sumOfExpiries;
  guard.needsFullUpdate = false;
  guard.changed.clear();
  const aloneFlag = alone && guard.deadlines.size > 0 ? {isAlone: true as const} : {};
  const resumed = guard.resumed.size > 0 ? {resumed: [...guard.resumed]} : {};
  guard.resumed.clear();
  engine.out.push({
    type: 'guard',
    order: {
      atMs: nowMs,
      quietMs: beatMs + stallMs,
      mayReset: whyGuardCannotReset(engine) === null,
      terms,
      released: isFullUpdate ? 'others' : released,
      ...(ask && {ask}),
      ...aloneFlag,
      ...resumed,
    },
  });
}

/**
 * Returns the instructions with which the guard can extend this node's lease if the daemon hangs.
 *
 * With `lease = short`, a healthy node has a short lease, so that a crash is followed by a fast
 * takeover. A node in trouble asks the heartbeat disks or the witness for a longer one, the long
 * lease (own-lease.ts). A hung daemon cannot ask, so the guard asks in its place at `atMs`. The
 * fields `diskMs`, `arbiterMs` and `addressesMs` are the deadlines that apply if the guard
 * succeeds.
 *
 * Returns null if the disks and the witness already show the long lease, or if the daemon is
 * exiting and all services are down.
 */
function longLeaseFallbackOf(engine: Engine): LeaseRequestTimes | null {
  const {ownLease, guard, config, leaving, services} = engine;
  if (!mediumMayShowShortLease(engine)) return null;
  if (leaving !== 'no' && services.every(({state}) => isDown(state))) return null;
  const {diskMs, arbiterMs} = longLeaseDeadlines(engine);
  return {
    sinceMs: ownLease.shortMs,
    atMs: ownLease.guardAsksMs,
    diskMs: Math.max(0, diskMs),
    arbiterMs: Math.max(0, arbiterMs),
    addressesMs: guard.beatMs + addressHoldMs(config),
  };
}

/** The fields that must be equal for two services to share one entry in an update. */
const deadlineFields = Object.keys({
  stopMs: true,
  endMs: true,
  scope: true,
  isStopping: true,
  suspendMs: true,
  isSuspended: true,
  isTaken: true,
} satisfies Record<DeadlineField, true>) as readonly DeadlineField[];
type DeadlineField = Exclude<keyof ServiceDeadline, 'services'>;

/**
 * Recomputes the service's deadline, and stores it in `guard.deadlines`. Returns the deadline to
 * send to the guard, or null if the service needs none.
 */
function refreshDeadline(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: BothLeases,
): Omit<ServiceDeadline, 'services'> | null {
  const {guard} = engine;
  const {name} = service.config;
  // `isBound` is true if the service may run only with a lease.
  const isBound = nodeLease.presumed.appliesTo(service);
  // Once the service is down, forget what the guard knew about its last run and did to it.
  if (isDown(service.state) || service.state === 'START_READY') {
    if (guard.doomed.has(name)) markDirty(engine, service);
    for (const known of [guard.expiredDeadlines, guard.doomed, guard.measured]) known.delete(name);
    service.lease.endSuspension();
  }
  // If the guard has begun to stop or kill the service (`doomed`), the engine must stop it too.
  if (guard.doomed.has(name) && isRunningOrStarting(service)) {
    service.lease.noteLost(true);
    markDirty(engine, service);
  }
  // Note whether a lease renewal could move this service's deadline, so that renewals must be sent
  // to the guard. A stopped service has no deadline. A running service that needs no lease has a
  // deadline that follows only our heartbeats. The exception is while we announce a freeze or a
  // shutdown with `--keep`.
  const ignoresRenewals =
    !isBound && service.state === 'STARTED' && guard.announcedFreezeOrKeep === null;
  guard.followsLeases ||= !ignoresRenewals && !isDown(service.state);
  noteWhetherUnguarded(engine, service, isBound);
  // A suspended service keeps its old deadline, until the guard kills its processes (`endedBy`).
  if (service.lease.suspension?.endedBy === null) return deadlineWhileSuspended(engine, service);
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
    return times.endMs === Infinity
      ? null
      : {scope: 'service', isStopping, ...times, ...actionAtDeadline(engine, service)};
  }
  const endMs = config.serviceClass === 'address' ? addressesEndMs(engine, service) : null;
  return endMs === null ? null : {scope: 'addresses', isStopping, stopMs: endMs, endMs};
}

/** Returns true if the service runs, or has a start in progress that was not aborted. */
function isRunningOrStarting({state, plan}: ServiceRuntime): boolean {
  return state === 'STARTED' || (state === 'STARTING' && plan?.aborted !== true);
}

/**
 * Tracks whether the service could outlive its lease because the guard can neither end it nor reset
 * the node. The peers are told, so that they do not take over on an expired lease.
 */
function noteWhetherUnguarded(engine: Engine, service: ServiceRuntime, isBound: boolean): void {
  const {guard} = engine;
  const {name} = service.config;
  const mayOutlive = (): boolean =>
    whyGuardCannotReset(engine) !== null && unkillableResources(engine, service).length > 0;
  const isUnguarded =
    isBound && !sharesMachine(engine.config) && (guard.state === 'failed' || mayOutlive());
  if (isUnguarded === guard.unguarded.has(name)) return;
  if (isUnguarded) guard.unguarded.add(name);
  else guard.unguarded.delete(name);
  announceService(engine, service);
}

/** Deletes the guard state of services that no longer exist. */
function forgetRemoved({guard, byName}: Engine): void {
  const {deadlines, recovered, expiredDeadlines, doomed, measured, unguarded} = guard;
  for (const known of [deadlines, recovered, expiredDeadlines, doomed, measured, unguarded]) {
    for (const name of known.keys()) if (!byName.has(name)) known.delete(name);
  }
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
  if (
    announcedFreezeOrKeep?.isKeep === true &&
    (isKeepKnown(engine) || isAnnouncementStored(engine, announcedFreezeOrKeep.atMs))
  )
    return false;
  // A service in an unknown state keeps its deadline. If it has none, it gets one if it may be
  // running and a takeover is allowed.
  if (state === 'UNKNOWN') {
    const isTakeoverForbidden =
      freeze !== null || failed === 'stop' || announcedFreezeOrKeep !== null;
    return (
      hadDeadline ||
      (!isTakeoverForbidden && (interrupted !== null || mayRunAndBeTakenOver(engine, service)))
    );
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

/**
 * Returns true if the daemon should delay its exit, because the guard would otherwise end a service
 * that is meant to keep running. The delay is limited, because the other nodes either learn of the
 * shutdown within two lease renewals or not at all.
 */
export function guardDelaysExit(engine: Engine): boolean {
  const {guard, config, nowMs} = engine;
  if (guard.deadlines.size === 0) return false;
  guard.exitWaitSinceMs ??= nowMs;
  const renewalsMs = config.disks.map(({renewMs, ioMs}) => 2 * renewMs + ioMs);
  return nowMs < guard.exitWaitSinceMs + Math.max(config.timing.deadMs, ...renewalsMs);
}

/** Returns a suffix for the shutdown message, which names the services that the guard will end. */
export function guardExitWarning({guard}: Engine): string {
  if (guard.deadlines.size === 0) return '';
  const names = [...guard.deadlines.keys()].join(', ');
  return `; the guard will end ${names}, because another node could take over`;
}

/**
 * Returns why the guard would end services after `ha daemon stop --keep`, or null if it would not.
 */
export function guardKeepRisk(engine: Engine): string | null {
  const {guard} = engine;
  const outOfContact = [...engine.peers.values()].filter(
    (peer) => !peer.left && !isExcludedAsDead(engine, peer) && !(isAlive(peer) && peer.proven),
  );
  if (guard.deadlines.size === 0 || outOfContact.length === 0 || hasMedium(engine)) return null;
  return `this node has no contact with ${outOfContact.map(({name}) => name).join(', ')}`;
}

/** Handles a report about the guard, such as its start, its failure or an action that it took. */
export function onGuard(engine: Engine, report: GuardReport): void {
  const {guard} = engine;
  if (report.kind === 'news') return onGuardAction(engine, report);
  if (report.kind === 'recovered') return onRecovered(engine, report.saved);
  // The drivers have determined what the guard could kill or suspend in a running service.
  if (report.kind === 'kill-targets') {
    const service = engine.byName.get(report.service);
    if (service === undefined || !guard.deadlines.has(report.service)) return;
    const wouldSuspend = willSuspend(engine, service);
    guard.measured.set(report.service, report);
    if (wouldSuspend || service.lease.suspension !== null) markDirty(engine, service);
    guard.changed.add(report.service);
    return;
  }
  // The remaining reports give the guard's new state: `failed`, or `holding`, which means running.
  const {pid} = guard;
  guard.state = report.kind;
  guard.needsFullUpdate = engine.announce = true;
  guard.detail = report.kind === 'failed' ? report.detail : '';
  if (report.kind === 'failed')
    recordAndLog(engine, null, 'alarm', cause('guard-failed', report.detail));
  if (report.kind !== 'holding') return;
  guard.pid = report.pid;
  guard.resetFault = report.resetFault;
  // Adopt the deadlines that the guard already has, for example from the previous daemon.
  for (const {service: name, endMs, isDoomed, isSuspended} of report.found) {
    guard.deadlines.set(name, endMs);
    const service = engine.byName.get(name);
    if (isSuspended === true && service !== undefined) noteSuspended(engine, service, endMs);
    else if (isDoomed) guard.doomed.add(name);
  }
  if (pid === null) return;
  guard.replacedCount += 1;
  const detail = `the guard (pid ${pid}) had ended or hung, and was replaced by pid ${report.pid}`;
  recordAndLog(engine, null, 'warning', cause('guard-replaced', detail));
}

/**
 * Handles a report that the guard has suspended, resumed or ended a service, or reset the node. The
 * report has a `date` if that happened before this daemon started.
 */
function onGuardAction(engine: Engine, report: GuardReport & {readonly kind: 'news'}): void {
  const {news, date, ageMs = 0} = report;
  const {guard} = engine;
  const {service: name, kind} = news;
  const service = engine.byName.get(name) ?? null;
  // The same report can arrive twice, because the daemon also enforces a deadline if the guard is
  // late.
  if (date === undefined && guard.expiredDeadlines.has(name)) return;
  const isAlreadyKnown =
    date === undefined && (service?.lease.suspension != null || guard.doomed.has(name));
  if (kind === 'suspended' && isAlreadyKnown) return;
  if (kind === 'resumed') {
    guard.last = {news, atMs: engine.nowMs - ageMs};
    return service === null ? undefined : noteResumed(engine, service);
  }
  // Work out when the guard acted, and log the action.
  const atMs = date === undefined ? engine.nowMs - ageMs : Date.parse(date) - engine.wallOffsetMs;
  const isNow = date === undefined && ageMs === 0;
  // A reset is always reported after the reboot, so a late report does not show that the daemon was
  // absent at the time.
  const alone = kind === 'reset' ? '' : ', while no daemon answered';
  const when = isNow ? '' : ` (at ${date ?? dateOf(engine, atMs)}${alone})`;
  const {reason, detail} = describeAction(news);
  const why = cause(reason, `${detail}${when}`);
  guard.last = {news, atMs};
  recordAndLog(engine, service, 'alarm', {
    ...why,
    ...(!isNow && {ageMs: Math.round(engine.nowMs - atMs)}),
  });
  if (service === null) return;
  // Bring the service's state in line with what the guard has done.
  const endMs = guard.deadlines.get(name);
  const mayRunHere =
    date === undefined ? endMs !== undefined : mayRunAndBeTakenOver(engine, service);
  if (kind === 'suspended') {
    if (mayRunHere) noteSuspended(engine, service, Math.min(atMs - news.lateMs, endMs ?? Infinity));
    return;
  }
  // The guard has ended the service or begun to, or has removed only its addresses (`unplugged`).
  service.lease.noteKilled(why);
  // A service that the guard ended while no daemon was running is also started again later.
  if (date !== undefined && kind !== 'unplugged') service.resumes = true;
  if (date !== undefined || endMs === undefined) return;
  markDirty(engine, service);
  guard.changed.add(name);
  if (kind !== 'unplugged' && service.state !== 'FROZEN_START') guard.doomed.add(name);
  if (kind === 'stopping') return;
  // The guard has finished. Record the deadline as enforced, and probe what is left of the service.
  guard.expiredDeadlines.set(name, endMs);
  service.probes.planAt(engine.nowMs);
  service.dueMs = engine.serviceDueMs = engine.nowMs;
}

/** Records that the guard has suspended the service at the deadline `endMs`. */
function noteSuspended(engine: Engine, service: ServiceRuntime, endMs: number): void {
  service.lease.suspend(endMs);
  // Discard a running check, because it may have seen the service half suspended.
  service.probes.follow('discard');
  engine.guard.changed.add(service.config.name);
  markDirty(engine, service);
}

/**
 * Probes a service again after the guard has resumed it, because a check that began earlier saw its
 * processes suspended.
 */
function noteResumed(engine: Engine, service: ServiceRuntime): void {
  service.probes.follow('discard');
  service.probes.planAt(engine.nowMs);
  markDirty(engine, service);
}

/** Returns the reason code and the message for an action of the guard. */
function describeAction({kind, remains}: GuardNews): Cause {
  const left = remains.join('; ');
  return {
    suspended: cause(
      'guard-suspended',
      'the lease has ended, so the guard has frozen the processes and removed the addresses',
    ),
    resumed: cause('guard-resumed', 'the guard has thawed the processes'),
    stopping: cause(
      'guard-stopping',
      'the guard stops the service, because its lease ends and the daemon does not stop it',
    ),
    stopped: cause('guard-stopped', 'the guard has stopped the service'),
    ended: cause(
      'guard-ended',
      'the lease has ended, so the guard has removed the addresses and killed the processes',
    ),
    unplugged: cause(
      'guard-unplugged',
      'the guard has removed the addresses, because the daemon sent no heartbeats',
    ),
    reset: cause(
      'guard-reset',
      `the guard has reset this node, because the service outlived its lease: ${left}`,
    ),
    left: cause('guard-left', `the guard could not end the service, which may still run: ${left}`),
  }[kind];
}

/** Writes an event of the guard to the journal and the log. `ageMs` is how long ago it happened. */
function recordAndLog(
  engine: Engine,
  service: ServiceRuntime | null,
  level: 'warning' | 'alarm',
  {ageMs, ...why}: Cause & {readonly ageMs?: number},
): void {
  const data = ageMs === undefined ? {} : {ageMs};
  record(engine, {kind: 'daemon', service: service?.config.name ?? null, cause: why, data});
  notice(engine, level, service, why);
}
