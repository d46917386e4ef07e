/** Reports a service whose configured class is too weak to protect its data. */

import type {Report} from './findings.ts';
import type {Place} from './place.ts';
import type {ServiceClass} from './types.ts';

export interface WrittenClass {
  /**
   * The value of the key `class`. Null if the key is not set. Nothing is reported then, because a
   * service with data gets class `data` by default.
   */
  readonly serviceClass: ServiceClass | null;
  readonly place: Place;
  /** True if the service has a disk, a file system, a pool or a replication resource. */
  readonly hasData: boolean;
  readonly nodeCount: number;
}

/** Reports a service that has data but not class `data`, unless it has only one node. */
export function reportWeakClass(written: WrittenClass, report: Report): void {
  const {serviceClass, place, hasData, nodeCount} = written;
  if (serviceClass === null || serviceClass === 'data' || !hasData || nodeCount < 2) return;
  const message =
    `class ${serviceClass} allows a takeover without proof that the failed node is off, ` +
    "so two nodes could write to the service's data at the same time";
  report('HA_CONF_CLASS_WEAK', place, message);
}
