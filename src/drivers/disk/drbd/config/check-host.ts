/** Checks `[disk#N]` with `type = drbd` against drbd.conf. */

import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts} from '../../../../config/host-facts.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';
import {hasFenceHandler, optionIn} from './dump.ts';

/**
 * The handler that drbd.conf needs. The kernel calls it through drbdadm, with a PATH that lacks
 * both `ha` and Node.js. So the handler sets PATH itself.
 */
const handler = 'fence-peer "env PATH=/usr/local/bin:$PATH ha hook drbd fence-peer";';
const lines = `net { fencing resource-and-stonith; } handlers { ${handler} }`;

type Disk = ResourceBase & {readonly name: string};

export function checkHost(resources: readonly Disk[], {drbd}: HostFacts, report: Report): void {
  for (const resource of resources) {
    const text = drbd?.get(resource.name);
    if (text !== undefined) checkDisk(resource, text, report);
  }
}

function checkDisk({rid, name, place}: Disk, text: string, report: Report): void {
  if (!hasFenceHandler(text)) {
    const message =
      `${rid}: DRBD resource ${name} needs "fencing resource-and-stonith" ` +
      `and the handler "ha hook drbd fence-peer"`;
    report(
      'HA_CONF_DRBD_FENCING',
      place,
      message,
      `Add this to the resource in drbd.conf: ${lines}`,
    );
  }
  for (const key of ['allow-two-primaries', 'become-primary-on']) {
    if ((optionIn(text, key) ?? 'no') === 'no') continue;
    const message =
      `${rid}: DRBD resource ${name} has the option "${key}", ` +
      'so both nodes could become primary';
    report('HA_CONF_DRBD_ROLES', place, message);
  }
}
