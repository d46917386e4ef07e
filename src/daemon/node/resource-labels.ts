/** Builds the labels with which the status shows each configured resource. */

import type {ClaimState} from '../../base/common/claim-state.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ResourceLabel} from '../../operator/control/daemon-view.ts';
import {clientAddress} from '../../drivers/traits.ts';

/** The resource labels of each service, keyed by service name. */
export type ResourceLabels = Readonly<Record<string, readonly ResourceLabel[]>>;

/** Creates the labels of all resources. The driver of each resource supplies the text. */
export function resourceLabels(
  services: Iterable<ServiceConfig>,
  labelOf: (resource: ResourceConfig) => string,
): ResourceLabels {
  const labels: Record<string, readonly ResourceLabel[]> = {};
  for (const service of services) {
    labels[service.name] = service.resources.map((resource) => ({
      rid: resource.rid,
      label: labelOf(resource),
      ...addressOf(resource),
      optional: resource.optional,
      disabled: resource.disabled,
      ...(resource.encap ? {encap: true} : {}),
      ...(resource.inside === undefined ? {} : {inside: resource.inside}),
      ...(resource.standby ? {standby: true} : {}),
      monitored: resource.monitor,
    }));
  }
  return labels;
}

function addressOf(resource: ResourceConfig): Pick<ResourceLabel, 'address' | 'claim'> {
  const address = resource.disabled ? null : clientAddress(resource);
  if (address === null) return {};
  return 'claim' in resource ? {address, claim: {state: 'none'}} : {address};
}

/** Adds the current state of each claim. `claims` has those of the addresses that are up here. */
export function withClaimStates(
  labels: ResourceLabels,
  claims: ReadonlyMap<string, () => ClaimState>,
): ResourceLabels {
  if (claims.size === 0) return labels;
  const current = (one: ResourceLabel): ResourceLabel => {
    const claim = one.claim && claims.get(one.address ?? '')?.();
    return claim === undefined ? one : {...one, claim};
  };
  return Object.fromEntries(Object.entries(labels).map(([name, all]) => [name, all.map(current)]));
}
