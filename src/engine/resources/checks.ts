/**
 * The regular checks of resources: when each is due, and what its answers add up to. A round asks
 * only the resources that are due, and the last answers of the others stand. Whatever decides a
 * start, a stop or an adoption asks all of them (`requestProbe`).
 */

import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {instanceOf} from '../../base/common/roles.ts';
import {intervalOf, policyOf} from '../../config/service/repair-policy.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {mergeProbes} from '../../failover/merge-probes.ts';
import {mayLiveUnseen} from '../../failover/plan.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {persistChanged} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {itemOf} from '../inventory/items.ts';
import {dueMsOf, isRunning} from '../service/check-times.ts';
import {setMark} from '../service/failed-start.ts';
import {ranHere} from '../service/machine.ts';
import {requestProbe} from '../service/plans.ts';
import {isDead, isUnfit} from './dead-resources.ts';

/** The pause between two checks of a program whose time to answer is running. */
const silentPauseMs = 1_000;

/** A process of the resource has ended. Its check says what that means, unless it has none. */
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
  markDirty(engine, service);
}

/** Begins a round of the checks that are due. */
export function checkDue(engine: Engine, service: ServiceRuntime): void {
  const enabled = service.config.resources.filter(({disabled}) => !disabled);
  const hasCome = (one: ResourceConfig): boolean => dueMsOf(service, one) <= engine.nowMs;
  // A primary fails with its instance. Found alone, that would be restarted as a standby is.
  const isDue = (one: ResourceConfig): boolean =>
    hasCome(one) || (isRunning(service) && hasCome(instanceOf(service.config, one) ?? one));
  if (!enabled.some(isDue)) return;
  // Whether a service that was only found running may be repaired depends on all of it.
  if (enabled.length === 1 || (isRunning(service) && service.announcement.isFound)) {
    return requestProbe(engine, service);
  }
  // No repair may begin on a disk that another node has taken.
  const asked = enabled.filter((one) => isDue(one) || traitsOf(one).reserves === true);
  // What a writer says about the copies must arrive before it is sent the next record.
  const feeds = service.replica.copyingOf(service.config)?.feeds ?? [];
  const isAwaited = (one: ResourceConfig): boolean =>
    !mayLiveUnseen(one) || one.part !== undefined || feeds.some(({rid}) => rid === one.rid);
  const ridsOf = (some: readonly ResourceConfig[]) => some.map(({rid}) => rid);
  requestProbe(engine, service, {rids: ridsOf(asked), awaited: ridsOf(asked.filter(isAwaited))});
}

/** Counts the answers of a probe. Returns what is known of the whole service with them. */
export function noteChecks(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): ServiceProbe {
  const {config, checks, held} = service;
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
    const counted = seen && count(engine, service, {resource, seen, before: known.failures});
    const wasUp = known.wasUp || seen?.state === 'up';
    const again = seen?.silent === true && {againMs: engine.nowMs + silentPauseMs};
    const ails = seen?.ailing === true && ({isAiling: true} as const);
    const failures = counted?.failures ?? 0;
    checks.set(rid, {atMs: engine.nowMs, failures, wasUp, ...again, ...ails});
    if (counted?.hangs !== true) continue;
    answers.set(rid, {...seen!, broken: true});
    hasHung = true;
  }
  if (pending === undefined && !hasHung && held.size === 0) return probe;
  const last = pending === undefined ? probe.resources : (service.probe?.resources ?? []);
  const all = config.resources.flatMap(
    ({rid}) => answers.get(rid) ?? last.find((one) => one.rid === rid) ?? [],
  );
  return mergeProbes(all, config.resources, held);
}

interface Answer {
  readonly resource: ResourceConfig;
  readonly seen: ResourceProbe;
  /** The failed checks in a row before it. */
  readonly before: number;
}

/** An unclear answer neither adds to the failures in a row, nor ends them. */
function count(
  engine: Engine,
  service: ServiceRuntime,
  {resource, seen, before}: Answer,
): {readonly failures: number; readonly hangs: boolean} {
  const isActedOn = service.plan !== null || service.side?.rids.includes(seen.rid) === true;
  if (isActedOn) return {failures: before, hangs: false};
  endAiling(engine, service, resource, seen);
  if (seen.state === 'up' && seen.broken !== true) {
    forgetRestarts(engine, service, resource);
    return {failures: 0, hangs: false};
  }
  if (!shouldRun(engine, service, resource)) return {failures: 0, hangs: false};
  const policy = policyOf(service.config, resource);
  const isLate = seen.late === true && policy.timeoutFails && !resource.neutral;
  if (!isLate && !isDead(seen) && !isUnfit(seen)) return {failures: before, hangs: false};
  const hasFailed = before + 1 >= policy.failures;
  // Without checks, it counts as well until something finds it failed.
  if (intervalOf(service.config, resource) === 0) forgetRestarts(engine, service, resource);
  if (hasFailed) endWell(service, seen.rid);
  return {failures: before + 1, hangs: isLate && hasFailed};
}

/** A standby resource shows by itself that the failure which it has caused is over. */
function endAiling(
  engine: Engine,
  service: ServiceRuntime,
  {standby}: ResourceConfig,
  seen: ResourceProbe,
): void {
  const isUp = seen.state === 'up';
  if (!isUp && (!isDead(seen) || seen.ailing === true)) return;
  if (!service.ailing.delete(seen.rid) || !isUp || !standby || service.ailing.size > 0) return;
  setMark(service, null);
  persistChanged(engine, service);
}

/** A daemon that does not know the state yet only goes by what this node has started. */
function shouldRun(engine: Engine, service: ServiceRuntime, resource: ResourceConfig): boolean {
  if (service.state !== 'UNKNOWN') return resource.standby || isRunning(service);
  const {rid} = instanceOf(service.config, resource) ?? resource;
  const isOwnInstance = resource.part !== undefined && itemOf(service, rid) !== undefined;
  return isOwnInstance || ranHere(engine, service);
}

/** The time counts from the first good check, so a slow start or a long interval is no merit. */
function forgetRestarts({nowMs}: Engine, service: ServiceRuntime, resource: ResourceConfig): void {
  const known = service.restarts.get(resource.rid);
  if (known === undefined) return;
  const {forgetMs} = policyOf(service.config, resource);
  const {wellSinceMs = nowMs} = known;
  if (forgetMs > 0 && nowMs - wellSinceMs >= forgetMs) service.restarts.delete(resource.rid);
  else service.restarts.set(resource.rid, {...known, wellSinceMs});
}

function endWell({restarts}: ServiceRuntime, rid: ResourceId): void {
  const known = restarts.get(rid);
  if (known !== undefined) restarts.set(rid, {...known, wellSinceMs: undefined});
}
