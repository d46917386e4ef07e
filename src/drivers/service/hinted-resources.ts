/** Decides which resources a system event may affect. These are probed again. */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {Driver} from '../../failover/types.ts';
import type {Hint} from '../../base/common/hint.ts';

type DriverFor = (resource: ResourceConfig) => Driver;

/** A thousand events may come in a second, and each would make the driver of each resource anew. */
const heeds = new WeakMap<ResourceConfig, Driver['heed']>();

/**
 * Returns true if the event should trigger a probe of the service. A udev event triggers a probe of
 * every disk and file system resource, because the kernel name in the event (`sdb`) can not be
 * matched with the device names in the configuration.
 */
export function concerns({resources}: ServiceConfig, hint: Hint, driverFor: DriverFor): boolean {
  return resources.some((resource) => {
    if (resource.disabled) return false;
    if (hint.source === 'udev') return /^(?:disk|fs)\b/.test(resource.type);
    if (!heeds.has(resource)) {
      const driver = driverFor(resource);
      heeds.set(resource, driver.heed?.bind(driver));
    }
    return heeds.get(resource)?.(resource, hint) ?? false;
  });
}
