/** Finds the failed resources of a running service in the result of a probe. */

import {countsAtAll} from '../../failover/merge-probes.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isRetired} from '../../config/service/as-started.ts';

/** True if the resource must be repaired: it is down, or it reports that it is broken. */
export function isDead(probe: ResourceProbe): boolean {
  return (
    countsAtAll(probe) && probe.verifiable && (probe.state === 'down' || probe.broken === true)
  );
}

/**
 * True if the resource is up but does not work, and can not be restarted alone because other
 * resources depend on it.
 */
export function isUnfit(probe: ResourceProbe): boolean {
  return countsAtAll(probe) && probe.unfit === true;
}

/** The failed resources, without those that an operator has stopped or taken out of the file. */
export function deadIn(service: ServiceRuntime, probe: ServiceProbe): readonly ResourceProbe[] {
  return probe.resources.filter(
    (one) => (isDead(one) || isUnfit(one)) && isWanted(service, one.rid),
  );
}

export function isWanted({held, config}: ServiceRuntime, rid: ResourceProbe['rid']): boolean {
  return !held.has(rid) && !config.resources.some((one) => one.rid === rid && isRetired(one));
}
