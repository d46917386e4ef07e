/** When the regular check of each resource is due. */

import {intervalOf} from '../../config/service/repair-policy.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {isDown} from '../../state/claims.ts';
import type {ServiceRuntime} from '../../state/service.ts';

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
  const intervalMs = resource.disabled ? 0 : intervalOf(config, resource);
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

export function nextCheckMs(service: ServiceRuntime): number {
  let firstMs = Infinity;
  for (const one of service.config.resources) firstMs = Math.min(firstMs, dueMsOf(service, one));
  return firstMs;
}
