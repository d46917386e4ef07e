/** When the regular check of each resource is due. */

import {intervalOf} from '../../config/service/repair-policy.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {isDown} from '../../state/claims.ts';
import type {ServiceRuntime} from '../../state/service.ts';

/**
 * The probe interval after a probe without a clear result, ms. It is short, because no node starts
 * the service until the result is clear. It applies even if the service is not monitored.
 */
export const unclearProbeMs = 5_000;

export function isRunning({state}: Pick<ServiceRuntime, 'state'>): boolean {
  return state === 'STARTED' || state === 'FROZEN_START';
}

/**
 * Where the service is stopped, all resources are probed together, and seldom. Only a standby
 * resource is also checked in between: if it has an interval of its own, if it is ailing, or while
 * the active node asks.
 */
export function dueMsOf(service: ServiceRuntime, resource: ResourceConfig): number {
  const {config, probes, plan, leftover, lease} = service;
  if (probes.isRunning || plan !== null || leftover !== null || lease.suspension !== null)
    return Infinity;
  const intervalMs = resource.disabled ? 0 : checkIntervalMs(service, resource);
  const last = service.checks.get(resource.rid);
  const isAsked = service.ready.wantedMs !== null;
  const isWatched = service.side === null && (isAsked || last?.isAiling === true);
  const hasOwn =
    resource.standby && (intervalMs !== config.monitorMs || isWatched) && isDown(service.state);
  if (intervalMs === 0 || !(hasOwn || isRunning(service))) return Infinity;
  if (last?.isPending === true) return service.sinceMs;
  const lastMs = Math.max(last?.atMs ?? service.probeAtMs ?? -Infinity, service.sinceMs);
  return Math.min(lastMs + intervalMs, last?.againMs ?? Infinity);
}

/**
 * A running resource without regular checks is still probed at times, as when a freeze ends. If
 * that has left a doubt, it is checked until there is none. Nothing else would end its fault.
 */
function checkIntervalMs(service: ServiceRuntime, resource: ResourceConfig): number {
  const intervalMs = intervalOf(service.config, resource);
  if (intervalMs > 0 || !isRunning(service)) return intervalMs;
  const fault = service.faults.find(({rid}) => rid === resource.rid);
  return fault?.kind === 'unknown' || fault?.severity === 'note' ? unclearProbeMs : 0;
}

export function nextCheckMs(service: ServiceRuntime): number {
  let firstMs = Infinity;
  for (const one of service.config.resources) firstMs = Math.min(firstMs, dueMsOf(service, one));
  return firstMs;
}
