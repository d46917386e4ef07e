/**
 * Decides which services the guard watches, and with which deadlines (docs/safety.md). The guard is
 * a separate process that suspends or kills a service when this node's lease expires, even if the
 * daemon hangs.
 *
 * The guard *holds* a service while it has a deadline for it. That is the case from the service's
 * start until it has stopped, or until no other node could take it over on an expired lease. The
 * engine sends the guard an *order*, which contains a *term* for each held service: its deadline,
 * and what to do when the deadline passes. This file also handles the guard's reports.
 *
 * The state `engine.guard` has these collections of services:
 * - `deadlines`: the held services, each with its deadline.
 * - `spent`: the services whose deadline the guard has already enforced.
 * - `doomed`: the services that the guard has begun to stop or kill.
 * - `measured`: for each running service, whether the guard can suspend it, and which of its
 *   resources the guard cannot kill (`loose`).
 * - `unguarded`: the services that could outlive the lease.
 *
 * `guard.sent` is set while our heartbeats announce a freeze of this node or the cluster, or a
 * shutdown with `--keep` (`isKeep`), which leaves the services running. `guard.isStale` means that
 * the next order must cover all services.
 */

import {
  leasedResources,
  reachOf,
  resetBarrier,
  sharesMachine,
  suspendLimitMs,
} from '../../config/times/guard.ts';
import {addressHoldMs} from '../../config/times/inequalities.ts';
import type {Ask, GuardNews, GuardReport, Term} from '../../guard/types.ts';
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
import type {Reading} from '../../ownership/evidence.ts';
import {isLeased, longEndsMs, mayAttestP3, NodeLease} from '../../ownership/node-lease.ts';
import {announceService, isDown} from '../../state/claims.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, markDirty, type Engine} from '../../state/state.ts';
import {onRecovered, recoveredEndMs} from './recovered.ts';
import {allHeedFreeze, isKnown, isOnMedium, noteAnnouncedFreezeOrKeep} from './spared.ts';
import {isKeepKnown, mayRun} from './watchdog.ts';

/** Returns why the guard would not reset this node, or null if it would. */
export function noResetWhy({config, node, guard}: Engine): string | null {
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
  const doubtful = () => leasedResources(config).filter((one) => reachOf(one) !== 'always');
  return guard.measured.get(config.name)?.loose ?? doubtful().map(({rid}) => rid);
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
  const isAble =
    state === 'holding' && measured.get(name)?.canSuspend === true && deadlines.has(name);
  return isAble && suspendMsOf(engine, service) > 0;
}

/**
 * Sends the guard its updated deadlines. The order covers all services at each regular heartbeat
 * and after a relevant lease renewal, and otherwise only the services that have changed. The engine
 * calls this once per step, before heartbeats are sent.
 */
export function tendGuard(engine: Engine, reading: Reading, beat: boolean): void {
  const {guard, nowMs} = engine;
  if (beat) guard.beatMs = nowMs;
  if (guard.state === 'off') return;
  const {beatMs, stallMs} = engine.config.timing;
  // Decide whether the order must cover all services. The `proven` lease is the one that this
  // daemon has obtained itself, without the lease that a new daemon is presumed to have. Its
  // `stamp` changes with renewals, which matter only if some deadline depends on the lease
  // (`followsLeases`). `alone` means that all other nodes are off.
  let proven = guard.followsLeases ? new NodeLease(engine, 'proven') : null;
  const isRenewed = proven !== null && Math.abs(proven.stamp - guard.stamp) >= beatMs / 2;
  const alone = guard.state === 'holding' && isAlone(engine);
  if (alone !== guard.isAlone) guard.isStale = true;
  guard.isAlone = alone;
  const isAll = beat || isRenewed || guard.isStale || engine.leaving === 'keeping';
  if (!isAll && guard.changed.size === 0) return;
  proven ??= new NodeLease(engine, 'proven');
  const nodeLease = {presumed: reading.nodeLease, proven};
  const ask = longLeaseRequestOf(engine);
  if (isAll) guard.followsLeases = ask !== null;
  noteAnnouncedFreezeOrKeep(engine);
  // Compute the terms. Services with identical terms share one entry in the order.
  const changed = () => [...guard.changed].flatMap((name) => engine.byName.get(name) ?? []);
  const terms: (Term & {readonly services: ServiceName[]})[] = [];
  const released: ServiceName[] = [];
  for (const service of isAll ? engine.services : changed()) {
    const term = updateTerm(engine, service, nodeLease);
    if (term === null) released.push(service.config.name);
    else {
      const same = terms.findLast((one) => termFields.every((key) => one[key] === term[key]));
      if (same === undefined) terms.push({services: [service.config.name], ...term});
      else same.services.push(service.config.name);
    }
  }
  if (isAll) forgetRemoved(engine);
  if (isAll) guard.stamp = proven.stamp;
  guard.isStale = false;
  guard.changed.clear();
  const watched = alone && guard.deadlines.size > 0 ? {isAlone: true as const} : {};
  const resumed = guard.resumed.size > 0 ? {resumed: [...guard.resumed]} : {};
  guard.resumed.clear();
  engine.out.push({
    type: 'guard',
    order: {
      atMs: nowMs,
      quietMs: beatMs + stallMs,
      mayReset: noResetWhy(engine) === null,
      terms,
      released: isAll ? 'others' : released,
      ...(ask && {ask}),
      ...watched,
      ...resumed,
    },
  });
}

/**
 * Returns what the guard needs to request the long lease in place of a hung daemon (own-lease.ts).
 * Returns null if no such request can be needed, for example because the heartbeat disks and the
 * witness already have one.
 */
function longLeaseRequestOf(engine: Engine): Ask | null {
  const {ownLease, guard, config, leaving, services} = engine;
  if (!mediumMayShowShortLease(engine)) return null;
  if (leaving !== 'no' && services.every(({state}) => isDown(state))) return null;
  const {diskMs, arbiterMs} = longEndsMs(engine);
  return {
    sinceMs: ownLease.shortMs,
    atMs: ownLease.guardAsksMs,
    diskMs: Math.max(0, diskMs),
    arbiterMs: Math.max(0, arbiterMs),
    addressesMs: guard.beatMs + addressHoldMs(config),
  };
}

/** The fields that must be equal for two services to share a term. */
const termFields = Object.keys({
  stopMs: true,
  endMs: true,
  scope: true,
  isStopping: true,
  suspendMs: true,
  isSuspended: true,
  isTaken: true,
} satisfies Record<TermField, true>) as readonly TermField[];
type TermField = Exclude<keyof Term, 'services'>;

/**
 * Updates the guard state of one service. Returns its term, or null if the guard does not hold it.
 */
function updateTerm(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: BothLeases,
): Omit<Term, 'services'> | null {
  const {guard} = engine;
  const {name} = service.config;
  // `isBound` is true if the service may run only with a lease.
  const isBound = nodeLease.presumed.appliesTo(service);
  if (isDown(service.state) || service.state === 'START_READY') {
    if (guard.doomed.has(name)) markDirty(engine, service);
    for (const known of [guard.spent, guard.doomed, guard.measured]) known.delete(name);
    service.lease.endSuspension();
  }
  // The guard is ending a service that still counts as running, so make the engine stop it too.
  if (guard.doomed.has(name) && isRunningOrStarting(service)) {
    service.lease.noteLost(true);
    markDirty(engine, service);
  }
  // Note whether lease renewals can change any term. They cannot for a running service without a
  // lease, whose deadline depends only on our heartbeats, unless a freeze is being announced.
  const isPlain = !isBound && service.state === 'STARTED' && guard.sent === null;
  guard.followsLeases ||= !isPlain && !isDown(service.state);
  noteUnguarded(engine, service, isBound);
  // `endedBy` is null while the service is suspended and its processes have not been killed.
  if (service.lease.suspension?.endedBy === null) return suspendedTerm(engine, service);
  const term = needsGuard(engine, service) ? termOf(engine, service, {nodeLease, isBound}) : null;
  if (term === null || isAlreadyEnforced(engine, name, term)) {
    guard.deadlines.delete(name);
    guard.recovered.delete(name);
    return null;
  }
  guard.spent.delete(name);
  guard.deadlines.set(name, term.endMs);
  return term;
}

/**
 * Returns the term of a suspended service. The term keeps the deadline that has already passed, so
 * that a replacement guard also suspends the service.
 */
function suspendedTerm(engine: Engine, service: ServiceRuntime): Omit<Term, 'services'> {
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
): Pick<Term, 'suspendMs' | 'isTaken'> {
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
  term: Omit<Term, 'services'>,
): boolean {
  const spentMs = guard.spent.get(name);
  return spentMs !== undefined && (term.endMs <= spentMs || term.stopMs <= nowMs);
}

/**
 * Computes the term of a service, or null if it needs none. In a term, `stopMs` is when the stop
 * must begin, and `endMs` is when the service must be gone. `isBound` is true if the service needs
 * a lease. Otherwise only a service of class `address` gets a term, for removing its addresses.
 */
function termOf(
  engine: Engine,
  service: ServiceRuntime,
  {nodeLease, isBound}: {readonly nodeLease: BothLeases; readonly isBound: boolean},
): Omit<Term, 'services'> | null {
  const {state, plan, config} = service;
  const isStopping = (state === 'STOPPING' && plan?.isHeld !== true) || plan?.aborted === true;
  if (isBound) {
    if (confirmationsReplaceLease(engine)) return null;
    const {deadlines, spent} = engine.guard;
    const heldMs = deadlines.get(config.name) ?? spent.get(config.name) ?? Infinity;
    const suspends = (): boolean => willSuspend(engine, service);
    const lastMs = Math.min(heldMs, recoveredEndMs(engine, service, {...nodeLease, suspends}));
    const times = deadlineOf(engine, service, {nodeLease, lastMs});
    return times.endMs === Infinity
      ? null
      : {scope: 'service', isStopping, ...times, ...actionAtDeadline(engine, service)};
  }
  const endMs = config.serviceClass === 'address' ? addressesEndMs(engine, service) : null;
  return endMs === null ? null : {scope: 'addresses', isStopping, stopMs: endMs, endMs};
}

function isRunningOrStarting({state, plan}: ServiceRuntime): boolean {
  return state === 'STARTED' || (state === 'STARTING' && plan?.aborted !== true);
}

/**
 * Tracks whether the service could outlive its lease because the guard can neither end it nor reset
 * the node. The peers are told, so that they do not take over on an expired lease.
 */
function noteUnguarded(engine: Engine, service: ServiceRuntime, isBound: boolean): void {
  const {guard} = engine;
  const {name} = service.config;
  const mayOutlive = (): boolean =>
    noResetWhy(engine) !== null && unkillableResources(engine, service).length > 0;
  const isUnguarded =
    isBound && !sharesMachine(engine.config) && (guard.state === 'failed' || mayOutlive());
  if (isUnguarded === guard.unguarded.has(name)) return;
  if (isUnguarded) guard.unguarded.add(name);
  else guard.unguarded.delete(name);
  announceService(engine, service);
}

/** Deletes the guard state of services that no longer exist. */
function forgetRemoved({guard, byName}: Engine): void {
  const {deadlines, recovered, spent, doomed, measured, unguarded} = guard;
  for (const known of [deadlines, recovered, spent, doomed, measured, unguarded]) {
    for (const name of known.keys()) if (!byName.has(name)) known.delete(name);
  }
}

/**
 * Returns true if the guard must hold the service, because it may be running here and another node
 * could take it over. A freeze, a failed stop and a shutdown with `--keep` all forbid a takeover,
 * but only for nodes that know of them. Once the other nodes know, the service is released and is
 * not held again, even by the next daemon.
 */
function needsGuard(engine: Engine, service: ServiceRuntime): boolean {
  const {guard} = engine;
  const {state, freeze, failed, interrupted} = service;
  const wasHeld = guard.deadlines.has(service.config.name);
  if (isDown(state) || state === 'START_READY') return false;
  const {sent} = guard;
  // Release the service once the other nodes know of a shutdown with `--keep`.
  if (sent?.isKeep === true && (isKeepKnown(engine) || isOnMedium(engine, sent.atMs))) return false;
  // A service in an unknown state stays held. It becomes held if it may run and could be taken
  // over.
  if (state === 'UNKNOWN') {
    const isForbidden = freeze !== null || failed === 'stop' || sent !== null;
    return wasHeld || (!isForbidden && (interrupted !== null || mayRun(engine, service)));
  }
  // A frozen service, or one whose stop has failed, stays held until the other nodes know that.
  if (state === 'FROZEN_START' || state === 'STOP_FAILED') {
    const announced = {sequence: service.announcement.sequence, atMs: service.sinceMs};
    return wasHeld && !isKnown(engine, service, announced);
  }

  // Any other service is held, unless this node is frozen and the other nodes know of the freeze.
  if (sent?.isKeep !== false || !allHeedFreeze(engine)) return true;
  return (wasHeld || state === 'STARTING') && !isKnown(engine, service, sent);
}

/**
 * Returns true if the daemon should delay its exit, because the guard would otherwise end a service
 * that is meant to keep running. The delay is limited, because the other nodes either learn of the
 * shutdown within two lease renewals or not at all.
 */
export function guardDelaysExit(engine: Engine): boolean {
  const {guard, config, nowMs} = engine;
  if (guard.deadlines.size === 0) return false;
  guard.leavesMs ??= nowMs;
  const renewalsMs = config.disks.map(({renewMs, ioMs}) => 2 * renewMs + ioMs);
  return nowMs < guard.leavesMs + Math.max(config.timing.deadMs, ...renewalsMs);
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
  const deaf = [...engine.peers.values()].filter(
    (peer) => !peer.left && !isExcludedAsDead(engine, peer) && !(isAlive(peer) && peer.proven),
  );
  if (guard.deadlines.size === 0 || deaf.length === 0 || hasMedium(engine)) return null;
  return `this node has no contact with ${deaf.map(({name}) => name).join(', ')}`;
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
    const wasAble = willSuspend(engine, service);
    guard.measured.set(report.service, report);
    if (wasAble || service.lease.suspension !== null) markDirty(engine, service);
    guard.changed.add(report.service);
    return;
  }
  // The remaining reports give the guard's new state: `off`, `failed`, or `holding` (running).
  const {pid} = guard;
  guard.state = report.kind;
  guard.isStale = engine.announce = true;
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
  if (date === undefined && guard.spent.has(name)) return;
  const isNoted =
    date === undefined && (service?.lease.suspension != null || guard.doomed.has(name));
  if (kind === 'suspended' && isNoted) return;
  if (kind === 'resumed') {
    guard.last = {news, atMs: engine.nowMs - ageMs};
    return service === null ? undefined : noteResumed(engine, service);
  }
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
  const endMs = guard.deadlines.get(name);
  const mayRunHere = date === undefined ? endMs !== undefined : mayRun(engine, service);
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
  guard.spent.set(name, endMs);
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
