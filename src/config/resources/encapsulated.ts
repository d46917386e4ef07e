/**
 * Checks the resources that are configured to run inside a container of their service (`encap`).
 * All commands of such a resource are executed in the container. So `encap` is refused for types
 * whose driver needs to inspect the host.
 */

import type {Report} from '../findings/findings.ts';
import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import {traitsOf} from '../../drivers/traits.ts';

export function checkEncapsulated(
  resources: readonly ResourceConfig[],
  refused: readonly string[],
  report: Report,
): void {
  const containers = resources.filter((one) => traitsOf(one).encloses === true);
  for (const resource of resources.filter(({encap}) => encap)) {
    const {rid, place, standby} = resource;
    const tell = (message: string, hint: string): void =>
      report('HA_CONF_ENCAP', place, `${rid} ${message}`, hint);
    const fault = standby ? 'it is a standby resource' : kindOf(resource).faultInside(resource);
    if (fault !== null)
      tell(`can not run inside a container: ${fault}`, 'Remove "encap" from this section.');
    const found = containers.map((one) => one.rid).join(' ') || 'none';
    const {inside} = resource;
    const isMeant = (name: string): boolean =>
      inside === undefined
        ? containers.length === 0 && name.startsWith('container#')
        : name === inside;
    if (refused.some(isMeant)) continue;
    if (inside !== undefined && !containers.some((one) => one.rid === inside)) {
      tell(`has encap = ${inside}, but the service has no such LXC container`, listed(containers));
    } else if (inside === undefined && containers.length !== 1) {
      const what =
        containers.length === 0
          ? 'the service has no LXC container'
          : `"encap" does not say which container (the service has ${found})`;
      tell(`is configured to run inside an LXC container, but ${what}`, listed(containers));
    }
  }
}

function listed(containers: readonly ResourceConfig[]): string {
  if (containers.length === 0) return 'Add a [container#0] section with type = lxc.';
  return `Write encap = ${containers.map(({rid}) => rid).join(', or encap = ')}.`;
}

/** If a container is disabled, the resources in it are also disabled. */
export function disabledWithContainer(
  resources: readonly ResourceConfig[],
): readonly ResourceConfig[] {
  const off = resources.filter((one) => traitsOf(one).encloses === true && one.disabled);
  if (off.length === 0) return resources;
  const isOff = ({encap, inside}: ResourceConfig): boolean =>
    encap && (inside === undefined || off.some(({rid}) => rid === inside));
  return resources.map((one) => (isOff(one) ? {...one, disabled: true} : one));
}
