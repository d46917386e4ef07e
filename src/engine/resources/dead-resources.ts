/** Finds the failed resources of a running service in the result of a probe. */

import {countsAtAll} from '../../failover/merge-probes.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {policyOf, type RepairPolicy} from '../../config/service/repair-policy.ts';
import {thingsOf} from '../../drivers/things.ts';
import {itemOf} from '../inventory/items.ts';
import {isRunning} from '../service/check-times.ts';
import {isRetired} from '../../config/service/as-started.ts';

/**
 * True if the resource must be repaired: it is down, or it reports that it is broken. This applies
 * only to a resource that affects the service's state (`countsAtAll`) and can be probed
 * (`verifiable`).
 */
export function isDead(probe: ResourceProbe): boolean {
  return (
    countsAtAll(probe) && probe.verifiable && (probe.state === 'down' || probe.broken === true)
  );
}

/**
 * Returns true if the resource is up but does not work, and cannot be restarted alone because other
 * resources depend on it.
 */
export function isUnfit(probe: ResourceProbe): boolean {
  return countsAtAll(probe) && probe.unfit === true;
}

/**
 * Returns the failed resources. It leaves out those that an operator has stopped or removed from
 * the configuration, and those that have not yet reached their `check_failures` threshold.
 */
export function failedResourceProbes(
  service: ServiceRuntime,
  probe: ServiceProbe,
): readonly ResourceProbe[] {
  return probe.resources.filter(
    (one) =>
      (isDead(one) || isUnfit(one)) &&
      isWanted(service, one.rid) &&
      !isFailureTolerated(service, one.rid),
  );
}

/**
 * Returns the resource's repair policy, which says how it is checked and how often it is restarted.
 */
export function policyFor({config}: ServiceRuntime, rid: ResourceId): RepairPolicy {
  return policyOf(
    config,
    config.resources.find((one) => one.rid === rid),
  );
}

/**
 * Returns true if a failure is still tolerated, because fewer consecutive checks have failed than
 * `check_failures` requires. A resource that has never been up gets no such tolerance.
 */
export function isFailureTolerated(service: ServiceRuntime, rid: ResourceId): boolean {
  const {failures = 0, wasUp = false} = service.checks.get(rid) ?? {};
  const hasRun = wasUp || (isRunning(service) && !isNew(service, rid));
  return hasRun && Math.max(1, failures) < policyFor(service, rid).failures;
}

/**
 * Returns true for a resource that was added while the service was running, and has not been
 * started yet. Its first start does not count as a restart.
 */
export function isNew(service: ServiceRuntime, rid: ResourceId): boolean {
  const resource = service.config.resources.find((one) => one.rid === rid);
  // The inventory (`itemOf`) lists what this node has started. Only a resource that occupies
  // something, such as an address or a mount point (`thingsOf`), can be recognized as new by it.
  const isStartedWithService = resource?.starts === true && !resource.standby && !resource.neutral;
  return (
    isStartedWithService && itemOf(service, rid) === undefined && thingsOf(resource, {}).length > 0
  );
}

/** Returns true unless an operator has stopped the resource, or removed or disabled it. */
export function isWanted(
  {stoppedByOperator, config}: ServiceRuntime,
  rid: ResourceProbe['rid'],
): boolean {
  return (
    !stoppedByOperator.has(rid) &&
    !config.resources.some((one) => one.rid === rid && isRetired(one))
  );
}
