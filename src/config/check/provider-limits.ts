/** Warns if the regular checks of claimed addresses would use up a provider's rate limit. */

import {providers} from '../../drivers/ip/address/config/providers.ts';
import {isPlainAddress} from '../../drivers/traits.ts';
import type {Report} from '../findings/findings.ts';
import {readyIntervalMs} from '../times/ready-interval.ts';
import type {ServiceConfig} from '../types.ts';

const hourMs = 3_600_000;
/** The rest of the limit is left for claims, for fencing and for the operator's own tools. */
const shareMax = 0.75;

/** Each check is one request: `holder` on the active node, and `ready` on each passive one. */
export function checkProviderLimits(services: readonly ServiceConfig[], report: Report): void {
  const all = services.flatMap((service) =>
    service.resources.filter(isPlainAddress).flatMap(({claim, disabled, place}) => {
      if (claim === undefined || disabled || !('provider' in claim.by)) return [];
      const ofPassive = ((service.nodes.length - 1) * hourMs) / readyIntervalMs(service);
      return [{provider: claim.by.provider, place, count: hourMs / claim.intervalMs + ofPassive}];
    }),
  );
  for (const [name, addresses] of Map.groupBy(all, ({provider}) => provider)) {
    const limit = providers.get(name)?.requestsPerHour ?? Infinity;
    const count = Math.round(addresses.reduce((sum, one) => sum + one.count, 0));
    if (count <= shareMax * limit) continue;
    const message =
      `checking the addresses takes about ${count} requests an hour, and ${name} allows ` +
      `${limit} for a project, so fencing and moving an address may be refused`;
    report('HA_CONF_PROVIDER_LIMIT', addresses[0]!.place, message);
  }
}
