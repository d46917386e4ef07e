/** Reports a service whose configured class is too weak to protect its data. */

import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {ServiceClass} from '../types.ts';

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
}

/**
 * Reports a service that stores data, for example on a disk, but is configured with a class other
 * than `data`. A service with only one node is not reported.
 */
export function reportWeakClass(written: WrittenClass, report: Report): void {
  const {serviceClass, place, hasData, nodeCount} = written;
  if (serviceClass === null || serviceClass === 'data' || !hasData || nodeCount < 2) return;
  const message =
    `class ${serviceClass} allows a takeover without proof that the failed node is off, ` +
    "so two nodes could write to the service's data at the same time";
  report('HA_CONF_CLASS_WEAK', place, message);
}
