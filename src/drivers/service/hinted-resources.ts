/** Decides which resources a system event may affect. These are probed again. */

import type {ResourceConfig} from '../../config/types.ts';
import type {Driver} from '../../failover/types.ts';
import type {Hint} from '../../base/common/hint.ts';

/**
 * Returns true if the event should trigger a probe of the resource. A udev event triggers a probe
 * of every disk and file system resource, because the kernel name in the event (`sdb`) can not be
 * matched with the device names in the configuration.
 */
export function concerns(driver: Driver, resource: ResourceConfig, hint: Hint): boolean {
  if (resource.disabled) return false;
  if (hint.source === 'udev') return /^(?:disk|fs)\b/.test(resource.type);
  return driver.heed?.(resource, hint) ?? false;
}
