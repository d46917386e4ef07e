/**
 * Updates the engine's state from the reports about the guard. The guard is a separate process that
 * suspends or kills a service at a deadline, even if the daemon hangs, so that no service outlives
 * this node's lease (docs/safety.md).
 *
 * A report has one of these kinds:
 * - `holding`: a guard is running. The report lists the deadlines that it already has.
 * - `failed`: no guard could be started.
 * - `recovered`: deadlines that an earlier process has saved, and that no guard holds.
 * - `kill-targets`: what the guard could kill or suspend in a running service.
 * - `news`: the guard has acted on a service.
 *
 * For example, node1 loses its lease while it runs `db`, which cannot be suspended:
 * 1. If the daemon does not stop `db`, the guard begins the stop and reports `stopping`. The engine
 *    marks `db` as `doomed`, which means that it must stop even if the lease returns.
 * 2. At the deadline the guard kills what is left and reports `ended`. The engine notes the
 *    deadline in `expiredDeadlines`, so that it is not sent again, and probes `db` to learn its
 *    state.
 *
 * A service that can be suspended is reported as `suspended` instead, and later as `resumed` or
 * `ended`.
 *
 * News reaches the engine in two ways. *Live* news comes over the connection to the guard. *Saved*
 * news comes from the notes that the guard left before this daemon started, and has a `date`.
 */

import type {GuardNews, GuardReport} from '../../guard/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {onRecovered} from './recovered.ts';
import {mayRunAndBeTakenOver} from './takeover-risk.ts';

type Report<Kind extends GuardReport['kind']> = GuardReport & {readonly kind: Kind};

/** Handles a report about the guard, such as its start, its failure or an action that it took. */
export function onGuard(engine: Engine, report: GuardReport): void {
  if (report.kind === 'news') return onGuardAction(engine, report);
  if (report.kind === 'recovered') return onRecovered(engine, report.saved);
  const {guard} = engine;
  // The drivers have determined what the guard could kill or suspend in a running service.
  if (report.kind === 'kill-targets') {
    const service = engine.byName.get(report.service);
    if (service === undefined || !guard.deadlines.has(report.service)) return;
    guard.measured.set(report.service, report);
    guard.changed.add(report.service);
    return;
  }
  // The remaining reports give the guard's new state: `failed`, or `holding`, which means running.
  guard.state = report.kind;
  guard.needsFullUpdate = engine.announce = true;
  guard.detail = report.kind === 'failed' ? report.detail : '';
  if (report.kind === 'failed')
    recordAndLog(engine, null, 'alarm', cause('guard-failed', report.detail));
  if (report.kind === 'holding') adoptRunningGuard(engine, report);
}

/** Takes over the process id and the deadlines of a running guard, and logs a replaced guard. */
function adoptRunningGuard(engine: Engine, report: Report<'holding'>): void {
  const {guard} = engine;
  const {pid: previousPid} = guard;
  guard.pid = report.pid;
  guard.resetFault = report.resetFault;
  // Adopt the deadlines that the guard already has, for example from the previous daemon.
  for (const {service: name, endMs, isDoomed, isSuspended} of report.found) {
    guard.deadlines.set(name, endMs);
    const service = engine.byName.get(name);
    if (isSuspended === true && service !== undefined) noteSuspended(engine, service, endMs);
    else if (isDoomed) guard.doomed.add(name);
    // The guard's note also says that the service must start again, but it may not have been saved.
    if (service !== undefined && guard.doomed.has(name)) service.resumes = true;
  }
  // If a guard was running before, this one has replaced it.
  if (previousPid === null) return;
  guard.replacedCount += 1;
  const former = `the guard (pid ${previousPid})`;
  const detail = `${former} had ended or hung, and was replaced by pid ${report.pid}`;
  recordAndLog(engine, null, 'warning', cause('guard-replaced', detail));
}

/** Handles the news that the guard has suspended, resumed or ended a service, or reset the node. */
function onGuardAction(engine: Engine, report: Report<'news'>): void {
  if (isRepeatedNews(engine, report)) return;
  const {news, date, ageMs = 0} = report;
  const service = engine.byName.get(news.service) ?? null;
  if (news.kind === 'resumed') {
    engine.guard.last = {news, atMs: engine.nowMs - ageMs};
    return service === null ? undefined : noteResumed(engine, service);
  }
  const {atMs, why} = logAction(engine, service, report);
  if (service === null) return;
  const isLive = date === undefined;
  const endMs = engine.guard.deadlines.get(news.service);
  if (news.kind === 'suspended') {
    // A suspension matters only if the service may still be running here.
    const mayRunHere = isLive ? endMs !== undefined : mayRunAndBeTakenOver(engine, service);
    if (mayRunHere) noteSuspended(engine, service, Math.min(atMs - news.lateMs, endMs ?? Infinity));
    return;
  }
  // The guard has ended the service or begun to, or has removed only its addresses (`unplugged`).
  service.lease.noteKilled(why);
  if (!isLive) noteEndedBeforeStartup(service, news, atMs);
  else if (endMs !== undefined) noteEnforcement(engine, service, news, endMs);
}

/**
 * Returns true if live news tells of something that the engine already knows. That can happen
 * because the daemon also enforces a deadline itself if the guard is late.
 */
function isRepeatedNews({guard, byName}: Engine, {news, date}: Report<'news'>): boolean {
  const {service: name, kind} = news;
  if (date !== undefined) return false;
  if (guard.expiredDeadlines.has(name)) return true;
  const isSuspendedOrDoomed = byName.get(name)?.lease.suspension != null || guard.doomed.has(name);
  return kind === 'suspended' && isSuspendedOrDoomed;
}

/**
 * Raises an alarm about the guard's action, and stores the action in `guard.last`. Returns when the
 * guard acted, and the cause that was logged.
 */
function logAction(
  engine: Engine,
  service: ServiceRuntime | null,
  {news, date, ageMs = 0}: Report<'news'>,
): {readonly atMs: number; readonly why: Cause} {
  const {guard} = engine;
  const {kind} = news;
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
  return {atMs, why};
}

/**
 * Handles saved news of a service that the guard ended, or began to stop at `atMs`, before this
 * daemon started. The service is marked to start again (`resumes`), because it was stopped only for
 * lack of a lease.
 */
function noteEndedBeforeStartup(service: ServiceRuntime, {kind}: GuardNews, atMs: number): void {
  if (kind === 'unplugged') return;
  service.resumes = true;
  service.guardStopSinceMs = kind === 'stopping' ? atMs : -Infinity;
}

/** Handles live news that the guard is enforcing the service's deadline `endMs`, or has done so. */
function noteEnforcement(
  engine: Engine,
  service: ServiceRuntime,
  {service: name, kind}: GuardNews,
  endMs: number,
): void {
  const {guard} = engine;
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
}

/**
 * Probes a service again after the guard has resumed it, because a check that began earlier saw its
 * processes suspended.
 */
function noteResumed(engine: Engine, service: ServiceRuntime): void {
  service.probes.follow('discard');
  service.probes.planAt(engine.nowMs);
}

/** Returns the reason code and the message for an action of the guard. */
function describeAction({kind, remains}: GuardNews): Cause {
  const left = remains.join('; ');
  return {
    suspended: cause(
      'guard-suspended',
      'the lease has expired, so the guard has paused the processes and removed the addresses',
    ),
    resumed: cause('guard-resumed', 'the guard has resumed the processes'),
    stopping: cause(
      'guard-stopping',
      'the guard stops the service, because its lease ends and the daemon does not stop it',
    ),
    stopped: cause('guard-stopped', 'the guard has stopped the service'),
    ended: cause(
      'guard-ended',
      'the lease has expired, so the guard has removed the addresses and killed the processes',
    ),
    unplugged: cause(
      'guard-unplugged',
      'the guard has removed the addresses, because the daemon sent no heartbeats',
    ),
    reset: cause(
      'guard-reset',
      `the guard has reset this node, because the service outlived its lease: ${left}`,
    ),
    left: cause('guard-left', `the guard could not stop the service, which may still run: ${left}`),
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
