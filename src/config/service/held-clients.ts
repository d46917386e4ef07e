/** Whose packets are held back while a service starts or stops, and whether this host can do it. */

import {holdsAny, type HeldPorts} from '../../base/common/hold.ts';
import type {Report} from '../findings/findings.ts';
import type {HostFacts} from '../host-facts.ts';
import type {IpResource} from '../../drivers/ip/address/type.ts';
import type {ResourceConfig} from '../types.ts';
import {isPlainAddress, traitsOf} from '../../drivers/traits.ts';

export interface HeldAddress extends HeldPorts {
  readonly resource: IpResource;
}

function portsOf(resource: ResourceConfig): readonly number[] {
  return traitsOf(resource).sharePorts?.(resource) ?? [];
}

/** Returns the port of a database that is promoted by the start of this resource. */
export function promotedPortOf(resource: ResourceConfig): number | undefined {
  return traitsOf(resource).promotedPort?.(resource);
}

/** `resources` are those of one service. */
export function heldAddresses(resources: readonly ResourceConfig[]): readonly HeldAddress[] {
  const own = resources.filter(({disabled, encap, standby}) => !disabled && !encap && !standby);
  const shares = [...new Set(own.flatMap(portsOf))];
  const databases = own.flatMap((one) => promotedPortOf(one) ?? []);
  return own
    .filter(isPlainAddress)
    .filter(({holds}) => holds !== 'none')
    .map((resource) => {
      const programs = resource.holds === 'none' ? [] : (resource.holds ?? []);
      return {resource, shares, programs, databases};
    })
    .filter(holdsAny);
}

export function checkHolds(
  services: readonly (readonly ResourceConfig[])[],
  {holdObstacle}: HostFacts,
  report: Report,
): void {
  if (holdObstacle === undefined) return;
  for (const {resource} of services.flatMap(heldAddresses)) {
    const message = `the clients of ${resource.rid} cannot be held back: ${holdObstacle}`;
    report('HA_CONF_NO_HOLD', resource.place, message);
  }
}
