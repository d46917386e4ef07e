/**
 * Runs the regular health checks of a service's resources, like Pacemaker's monitor operations, and
 * counts their results.
 *
 * Each resource has its own interval. A *round* checks only the resources that are due, and the
 * others keep their last results. A probe that decides a start, a stop or an adoption always checks
 * all resources (`requestProbe`).
 *
 * A *standby* resource also runs on the nodes where the service is stopped. A promotable resource,
 * such as a database, consists of two *parts*: its `instance`, which runs in either role, and its
 * `primary` role.
 */

import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {instanceOf} from '../../replica/roles.ts';
import {intervalOf, policyOf} from '../../config/service/repair-policy.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {mergeProbes} from '../../failover/merge-probes.ts';
import {mayLiveUnseen} from '../../failover/plan.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {itemOf} from '../inventory/items.ts';
import {dueMsOf, isRunning} from '../service/check-times.ts';
import {setFailureMark} from '../service/failed-start.ts';
import {ranHere} from '../service/machine.ts';
import {requestProbe} from '../service/plans.ts';
import {isDead, isUnfit} from './dead-resources.ts';
import {schemeOf} from '../../state/service.ts';

/** The interval between two checks of a program that does not respond but has not timed out yet. */
const silentPauseMs = 1_000;

/**
 * Checks a resource at once, because one of its processes has exited. Only the check can tell
 * whether that is a failure, so nothing happens for a resource without regular checks.
 */
export function onProcessEnded(
  engine: Engine,
  news: {readonly service: ServiceName; readonly rid: ResourceId},
): void {
  const service = engine.byName.get(news.service);
  const resource = service?.config.resources.find(({rid}) => rid === news.rid);
  const known = service?.checks.get(news.rid);
  if (service === undefined || resource === undefined || known === undefined) return;
  if (intervalOf(service.config, resource) === 0) return;
  if (isRunning(service)) service.checks.set(news.rid, {...known, againMs: engine.nowMs});
  else service.probes.planAt(engine.nowMs);
}

/** Begins a round of the checks that are due, if there are any. */
export function checkDue(engine: Engine, service: ServiceRuntime): void {
  const enabled = service.config.resources.filter(({disabled}) => !disabled);
  const hasCome = (one: ResourceConfig): boolean => dueMsOf(service, one) <= engine.nowMs;
  // Check the primary role whenever its instance is due, because the two fail together. If only the
  // instance were found down, it would be restarted as if it were a standby.
  const isDue = (one: ResourceConfig): boolean =>
    hasCome(one) || (isRunning(service) && hasCome(instanceOf(service.config, one) ?? one));
  if (!enabled.some(isDue)) return;
  // Probe everything if the service was merely found running. Whether such a service may be
  // repaired depends on the state of all its resources.
  if (enabled.length === 1 || (isRunning(service) && service.announcement.isFound)) {
    return requestProbe(engine, service);
  }
  // Always include disk reservations, because no repair may begin on a disk that another node has
  // taken.
  const asked = enabled.filter((one) => isDue(one) || traitsOf(one).reserves === true);
  // Choose the results for which the round waits. It does not wait for the checks of programs
  // (`mayLiveUnseen`), which can be slow, except for promotable resources (`part`) and replication
  // resources (`feeds`). The latter must report on the replicas before their driver is given the
  // next replication record.
  const feeds = schemeOf(service)?.feeds ?? [];
  const isAwaited = (one: ResourceConfig): boolean =>
    !mayLiveUnseen(one) || one.part !== undefined || feeds.some(({rid}) => rid === one.rid);
  const ridsOf = (some: readonly ResourceConfig[]) => some.map(({rid}) => rid);
  requestProbe(engine, service, {rids: ridsOf(asked), awaited: ridsOf(asked.filter(isAwaited))});
}

/**
 * Updates each resource's entry in `service.checks`, which counts its consecutive failed checks,
 * from the results of a probe or round. Returns the state of the whole service, in which the new
 * results are merged with the last ones of the other resources.
 */
export function noteChecks(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): ServiceProbe {
  const {config, checks, stoppedByOperator} = service;
  // `pending` is undefined for a probe of the whole service. For a round, it lists the resources
  // whose checks are still running.
  const {pending} = probe;
  const answers = new Map(probe.resources.map((one) => [one.rid, one]));
  let hasHung = false;
  for (const resource of config.resources) {
    const {rid} = resource;
    const known = checks.get(rid) ?? {atMs: service.probeAtMs ?? 0, failures: 0, wasUp: false};
    const seen = answers.get(rid);
    if (seen === undefined && pending !== undefined) {
      checks.set(rid, {...known, isPending: pending.includes(rid)});
      continue;
    }
    const counted = seen && countResult(engine, service, {resource, seen, before: known.failures});
    const wasUp = known.wasUp || seen?.state === 'up';
    // Check again soon if the program does not respond but has not timed out yet (`silent`).
    const again = seen?.silent === true && {againMs: engine.nowMs + silentPauseMs};
    const ails = seen?.ailing === true && ({isAiling: true} as const);
    const failures = counted?.failures ?? 0;
    checks.set(rid, {atMs: engine.nowMs, failures, wasUp, ...again, ...ails});
    if (counted?.hangs !== true) continue;
    answers.set(rid, {...seen!, broken: true});
    hasHung = true;
  }
  // Recompute the service's state unless the probe is complete and needs no correction, either for
  // a hung resource or for one that an operator has stopped (`stoppedByOperator`).
  if (pending === undefined && !hasHung && stoppedByOperator.size === 0) return probe;
  const last = pending === undefined ? probe.resources : (service.probe?.resources ?? []);
  const all = config.resources.flatMap(
    ({rid}) => answers.get(rid) ?? last.find((one) => one.rid === rid) ?? [],
  );
  return mergeProbes(all, config.resources, stoppedByOperator);
}

/** The result of one resource's check (`seen`). */
interface Answer {
  readonly resource: ResourceConfig;
  readonly seen: ResourceProbe;
  /** The number of consecutive failed checks before this one. */
  readonly before: number;
}

/**
 * Returns the resource's new number of consecutive failed checks, and whether it now counts as
 * hung. An inconclusive result neither increases that number nor resets it. The function also
 * updates the resource's ailing state (`endAiling`) and the record of its restarts.
 */
function countResult(
  engine: Engine,
  service: ServiceRuntime,
  {resource, seen, before}: Answer,
): {readonly failures: number; readonly hangs: boolean} {
  // A check means nothing while a start or stop is running, either of the whole service (`plan`) or
  // of this resource (`sidePlan`).
  const isActedOn = service.plan !== null || service.sidePlan?.rids.includes(seen.rid) === true;
  if (isActedOn) return {failures: before, hangs: false};
  endAiling(engine, service, resource, seen);
  if (seen.state === 'up' && seen.broken !== true) {
    forgetRestarts(engine, service, resource);
    return {failures: 0, hangs: false};
  }
  if (!shouldRun(engine, service, resource)) return {failures: 0, hangs: false};
  const policy = policyOf(service.config, resource);
  // A check that has timed out (`late`) is a failure only if the policy says so.
  const isLate = seen.late === true && policy.timeoutFails && !resource.neutral;
  // The result is inconclusive unless the resource is dead, or is up but does not work (`isUnfit`).
  if (!isLate && !isDead(seen) && !isUnfit(seen)) return {failures: before, hangs: false};
  const hasFailed = before + 1 >= (isLate ? policy.timeouts : policy.failures);
  // A resource without regular checks is assumed to have been healthy until this failure, so its
  // earlier restarts may have expired.
  if (intervalOf(service.config, resource) === 0) forgetRestarts(engine, service, resource);
  if (hasFailed) endHealthyPeriod(service, seen.rid);
  return {failures: before + 1, hangs: isLate && hasFailed};
}

/**
 * Clears a resource's *ailing* state (running, but failing its check) once it is up or has exited.
 * If it is a standby resource that has recovered, the service's failure mark on this node is
 * cleared too, because the recovery shows that the cause is gone.
 */
function endAiling(
  engine: Engine,
  service: ServiceRuntime,
  {standby}: ResourceConfig,
  seen: ResourceProbe,
): void {
  const isUp = seen.state === 'up';
  const hasExited = isDead(seen) && seen.ailing !== true;
  if (!isUp && !hasExited) return;
  const wasAiling = service.ailing.delete(seen.rid);
  const hasStandbyRecovered = wasAiling && isUp && standby;
  if (!hasStandbyRecovered || service.ailing.size > 0) return;
  setFailureMark(service, null);
  persistChanged(engine, service);
}

/**
 * Returns true if the resource is expected to be up. While the service's state is UNKNOWN, that
 * applies only to what this node has started.
 */
function shouldRun(engine: Engine, service: ServiceRuntime, resource: ResourceConfig): boolean {
  if (service.state !== 'UNKNOWN') return resource.standby || isRunning(service);
  const {rid} = instanceOf(service.config, resource) ?? resource;
  const isOwnInstance = resource.part !== undefined && itemOf(service, rid) !== undefined;
  return isOwnInstance || ranHere(engine, service);
}

/**
 * Forgets a resource's restarts once it has been healthy for long enough. The time counts from its
 * first successful check, so that a slow start or a long check interval does not count as healthy.
 */
function forgetRestarts({nowMs}: Engine, service: ServiceRuntime, resource: ResourceConfig): void {
  const known = service.restarts.get(resource.rid);
  if (known === undefined) return;
  const {forgetMs} = policyOf(service.config, resource);
  const {wellSinceMs = nowMs} = known;
  if (forgetMs > 0 && nowMs - wellSinceMs >= forgetMs) service.restarts.delete(resource.rid);
  else service.restarts.set(resource.rid, {...known, wellSinceMs});
}

/** Notes that a resource's healthy period has ended. */
function endHealthyPeriod({restarts}: ServiceRuntime, rid: ResourceId): void {
  const known = restarts.get(rid);
  if (known !== undefined) restarts.set(rid, {...known, wellSinceMs: undefined});
}
