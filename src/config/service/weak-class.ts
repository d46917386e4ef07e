/** Reports a service whose configured class is too weak to protect its data. */

import {traitsOf} from '../../drivers/traits.ts';
import {resourceTypes} from '../../drivers/types.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {ResourceConfig, ServiceClass, ServiceConfig} from '../types.ts';

export interface WrittenClass {
  /**
   * The value of the key `class`, or null if the key is not set. An unset class is never too weak,
   * because a service with data gets class `data` by default.
   */
  readonly serviceClass: ServiceClass | null;
  readonly place: Place;
  /** True if the service has a disk, a file system, a pool or a replication resource. */
  readonly hasData: boolean;
  readonly nodeCount: number;
  /** The result of `isLeaseEnough` for the service. */
  readonly isLeaseEnough: boolean;
}

/**
 * Returns true if the service loses no confirmed write although its former primary runs on after a
 * takeover (docs/safety.md). That is so if all its data is in PostgreSQL, and the cluster has two
 * nodes. A second standby could acknowledge the commits of the former primary, and so could a third
 * node that grants the lease accept its record too late.
 */
export function isLeaseEnough(
  {resources, drpnodes}: Pick<ServiceConfig, 'resources' | 'drpnodes'>,
  clusterNodes: readonly string[],
): boolean {
  const mayHoldData = (one: ResourceConfig): boolean =>
    resourceTypes[one.type].holdsData !== false || traitsOf(one).keepsCopy?.(one) === true;
  const data = resources.filter(mayHoldData);
  const isProtected = data.length > 0 && data.every((one) => traitsOf(one).isFencedByPromotion);
  return isProtected && clusterNodes.length === 2 && drpnodes.length === 0;
}

/**
 * Reports a service that stores data, for example on a disk, but is configured with a class other
 * than `data`. A service with only one node is not reported.
 */
export function reportWeakClass(written: WrittenClass, report: Report): void {
  const {serviceClass, place, hasData, nodeCount} = written;
  if (serviceClass === null || serviceClass === 'data' || !hasData || nodeCount < 2) return;
  if (serviceClass === 'exclusive' && written.isLeaseEnough) {
    const message =
      'with class exclusive, a takeover loses no confirmed commit. But a primary whose machine ' +
      'was paused for longer than its lease runs on for a moment when it wakes up. In that ' +
      'moment it can answer with stale data, hold the service address, archive WAL and run ' +
      'tasks, and it can report commits that are lost if they do not wait for the standby ' +
      '(synchronous_commit = off or local, or a cancelled wait)';
    return report('HA_CONF_CLASS_LEASE_ALONE', place, message);
  }
  const message =
    `class ${serviceClass} allows a takeover without confirmation that the failed node is ` +
    "powered off, so two nodes could write to the service's data at the same time";
  // The recipes set class `address`, so an operator who adds a disk can easily overlook the key.
  report(
    serviceClass === 'address' ? 'HA_CONF_CLASS_ADDRESS' : 'HA_CONF_CLASS_WEAK',
    place,
    message,
  );
}
