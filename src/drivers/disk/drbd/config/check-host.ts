/**
 * Checks `[disk#N]` with `type = drbd` against drbd.conf, as `drbdadm dump` prints it: one option
 * per line, with the common options before those of the resource.
 */

import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts} from '../../../../config/host-facts.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';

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
  const asksUs = optionIn(text, 'fence-peer')?.includes('hook drbd fence-peer') === true;
  if (!asksUs || optionIn(text, 'fencing') !== 'resource-and-stonith') {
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

/**
 * Returns the value of an option. Null if the option is not set. If it is set twice, the last value
 * applies, because `drbdadm dump` prints the options of the resource after the common ones.
 */
function optionIn(text: string, key: string): string | null {
  const values = text.split('\n').flatMap((line) => {
    const [, word, value = ''] = /^\s*([\w-]+)\s*(.*);\s*$/.exec(line) ?? [];
    return word === key ? [value] : [];
  });
  return values.at(-1) ?? null;
}
