/** What the configuration alone tells about the guard's hold on a service (docs/safety.md). */

import type {NodeName} from '../../base/common/ids.ts';
import {suspendMsDefault} from '../declare/deadlines.ts';
import {leasesOf} from './inequalities.ts';
import type {ClusterConfig, LinkEnd, ResourceConfig, ServiceConfig} from '../types.ts';
import {traitsOf} from '../../drivers/traits.ts';

/**
 * - `always`: the guard can end the resource.
 * - `measured`: it can if the running resource has processes that the daemon knows.
 * - `never`: only the resource's own stop or a reset ends it.
 */
export type Reach = 'always' | 'measured' | 'never';

/** True if the daemon knows its processes only from their cgroup. */
export function needsCgroup(resource: ResourceConfig): boolean {
  return traitsOf(resource).guardReach === 'cgroup';
}

export function reachOf(resource: ResourceConfig): Reach {
  const traits = traitsOf(resource);
  const isBeyond = resource.leftovers === 'keep' || Boolean(traits.clientOf?.(resource));
  const reach = isBeyond ? undefined : traits.guardReach;
  return reach === 'cgroup' ? 'measured' : (reach ?? 'never');
}

/**
 * The resources that must have ended when the lease ends. Standby resources run on every node, and
 * what is inside a container ends with it.
 */
export function leasedResources({resources}: ServiceConfig): readonly ResourceConfig[] {
  return resources.filter(
    ({disabled, standby, encap, tags}) =>
      !disabled && !standby && !encap && !tags.includes('noaction'),
  );
}

/**
 * For how long the configuration lets the guard suspend a leased service. 0 if it is to be stopped.
 * Other nodes rely on a reset, not on the guard, if it is of class `data` and `hasWatchdog`.
 */
export function suspendLimitMs(
  {quorum}: ClusterConfig,
  {serviceClass, suspendMs = suspendMsDefault}: ServiceConfig,
  hasWatchdog: boolean,
): number {
  return (serviceClass === 'data' && hasWatchdog) || quorum?.policy === 'self-fence'
    ? 0
    : suspendMs;
}

/** True if any service could need a guard. */
export function needsGuard(config: ClusterConfig): boolean {
  const hasLease = leasesOf(config).length > 0;
  return config.services.some(
    ({serviceClass}) => serviceClass === 'address' || (hasLease && serviceClass !== 'none'),
  );
}

/**
 * True if the heartbeats do not leave this machine, as in `ha demo`. A reset would then end every
 * node, so these nodes promise each other no more than the ordinary stop.
 */
export function sharesMachine({links}: Pick<ClusterConfig, 'links'>): boolean {
  const isLocal = ({iface, address}: LinkEnd): boolean =>
    iface === 'lo' || iface === 'lo0' || address?.startsWith('127.') === true;
  return links.some(({kind, loopback, ends}) => {
    return (kind === 'multicast' && loopback) || [...ends.values()].some(isLocal);
  });
}

/** What in the configuration keeps the guard from resetting the node, or null. */
export function resetBarrier(config: ClusterConfig, node: NodeName): string | null {
  if (config.neverReset?.includes(node) === true) return 'cluster.conf has guard_reset = no';
  if (config.watchdogs.get(node)?.selfFence === 'exit') return '[watchdog] has self_fence = exit';
  return sharesMachine(config) ? 'the nodes share one machine' : null;
}
