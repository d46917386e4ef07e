/** Asks a driver how the guard can end a resource. */

import type {ResourceConfig} from '../../config/types.ts';
import {askDriver} from '../../failover/io/runner.ts';
import type {Driver} from '../../failover/types.ts';
import {noGrip, type Grip} from '../../base/common/grip.ts';
import type {StopOrder} from './stop-order.ts';

const askMsMax = 5_000;

/** Null if the driver gives no answer. */
export function askGrip(
  driverFor: (resource: ResourceConfig) => Driver,
  resource: ResourceConfig,
  {config: service, epoch}: StopOrder,
): Promise<Grip | null> {
  const context = {service, epoch, deadlineMs: askMsMax, log: () => undefined};
  const ask = async (signal: AbortSignal): Promise<Grip | null> =>
    (await driverFor(resource).grip?.(resource, {...context, signal})) ?? noGrip;
  return askDriver(ask, askMsMax, () => null);
}
