/** Builds the labels with which the status shows each configured resource. */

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

function addressOf(resource: ResourceConfig): Pick<ResourceLabel, 'address'> {
  const address = resource.disabled ? null : clientAddress(resource);
  return address === null ? {} : {address};
}
