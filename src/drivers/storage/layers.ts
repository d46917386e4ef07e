/** The layers that only disks, file systems and arrays need. They load with the first of these. */

import {withWritableDisks} from './writable-disks.ts';
import type {Driver, DriverHost, ResourceConfig, ServiceConfig} from '../kit.ts';
import {OwnStorage, storageIdsOf} from './own-storage.ts';

export function storageLayers(host: DriverHost) {
  const own = new OwnStorage(host);
  return {
    wrap: (driver: Driver, resource: ResourceConfig): Driver =>
      own.guard(withWritableDisks(host, driver, resource), resource),
    idsOf: (service: ServiceConfig) => storageIdsOf(host, service),
  };
}
