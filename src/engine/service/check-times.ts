/**
 * Computes when the next regular health check of each resource of a service is due. A *check* asks
 * one resource whether it is up, whereas a *probe* asks all resources of the service at once.
 */

import {intervalOf} from '../../config/service/repair-policy.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {isDown} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';

/**
 * The probe interval after a probe without a clear result, in ms. It is short, because no node
 * starts the service until the result is clear. It applies even if the service is not monitored.
 */
export const unclearProbeMs = 5_000;

/** Returns true if the service runs on this node, whether or not it is frozen. */
export function isRunning({state}: Pick<ServiceRuntime, 'state'>): boolean {
  return state === 'STARTED' || state === 'FROZEN_START';
}

/**
 * Returns when the next regular check of `resource` is due, or Infinity if none is.
 *
 * On a node where the service is stopped, all resources are probed together at long intervals, and
 * are not checked individually. The exception is a resource with `standby = yes`, which runs on
 * passive nodes too. It is checked individually if it has its own interval, if it is running but
 * failed its last check, or while the active node is asking for a fresh result.
 */
export function dueMsOf(service: ServiceRuntime, resource: ResourceConfig): number {
  const {config, probes, plan, leftover, lease} = service;
  // No check is due during a probe or an action, or while the service is suspended. A `leftover` is
  // an action of the previous daemon that may still be running.
  if (probes.isRunning || plan !== null || leftover !== null || lease.suspension !== null)
    return Infinity;
  const intervalMs = resource.disabled ? 0 : checkIntervalMs(service, resource);
  const last = service.checks.get(resource.rid);
  const isResultWanted = service.ready.wantedMs !== null;
  // `sidePlan` is a running action on individual resources.
  const needsCloseWatch = service.sidePlan === null && (isResultWanted || last?.isAiling === true);
  const isCheckedWhilePassive =
    resource.standby &&
    (intervalMs !== config.monitorMs || needsCloseWatch) &&
    isDown(service.state);
  if (intervalMs === 0 || !(isCheckedWhilePassive || isRunning(service))) return Infinity;
  if (last?.isPending === true) return service.sinceMs;
  // The interval counts from the last result, and `againMs` can bring the next check forward.
  const lastMs = Math.max(last?.atMs ?? service.probeAtMs ?? -Infinity, service.sinceMs);
  return Math.min(lastMs + intervalMs, last?.againMs ?? Infinity);
}

/**
 * Returns the check interval of a resource in ms, or 0 if it has no regular checks.
 *
 * Even a resource without regular checks is probed occasionally, for example when a freeze ends. If
 * such a probe was inconclusive or found that no new client is served, the resource is checked
 * until that has ended, because otherwise its fault would never be cleared.
 */
function checkIntervalMs(service: ServiceRuntime, resource: ResourceConfig): number {
  const intervalMs = intervalOf(service.config, resource);
  if (intervalMs > 0 || !isRunning(service)) return intervalMs;
  const fault = service.faults.find(({rid}) => rid === resource.rid);
  const mayEndUnseen = fault?.kind === 'unknown' || fault?.kind === 'unserved';
  return mayEndUnseen || fault?.severity === 'note' ? unclearProbeMs : 0;
}

/** Returns when the earliest regular check of any resource of the service is due. */
export function nextCheckMs(service: ServiceRuntime): number {
  let firstMs = Infinity;
  for (const one of service.config.resources) firstMs = Math.min(firstMs, dueMsOf(service, one));
  return firstMs;
}
