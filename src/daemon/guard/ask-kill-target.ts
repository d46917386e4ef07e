/** Asks a driver how the guard can end a resource. */

import type {ResourceConfig} from '../../config/types.ts';
import {askDriver} from '../../failover/io/runner.ts';
import type {Driver} from '../../failover/types.ts';
import {noKillTarget, type KillTarget} from '../../base/common/kill-target.ts';
import type {StopInstructions} from '../../guard/stop-helper.ts';

const askMsMax = 5_000;

/** Null if the driver gives no answer. */
export function askKillTarget(
  driverFor: (resource: ResourceConfig) => Driver,
  resource: ResourceConfig,
  {config: service, epoch}: StopInstructions,
): Promise<KillTarget | null> {
  const context = {service, epoch, deadlineMs: askMsMax, log: () => undefined};
  const ask = async (signal: AbortSignal): Promise<KillTarget | null> =>
    (await driverFor(resource).killTarget?.(resource, {...context, signal})) ?? noKillTarget;
  return askDriver(ask, askMsMax, () => null);
}
