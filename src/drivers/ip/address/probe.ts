/** Says whether this node has an address, and how it differs from the configuration. */

import type {IpResource} from './type.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import {answer, type ProbeOutcome} from '../../kit.ts';
import {
  addressTable,
  glimpse,
  ipv6State,
  lookUp,
  type Ipv6Line,
} from '../../kit/network/read-interfaces.ts';
import {dependents, removalByHand} from './removal.ts';

export async function probeAddress(
  resource: IpResource,
  address: IpAddress,
): Promise<ProbeOutcome> {
  const ipv6 = address.family === 6 ? await ipv6State(address) : undefined;
  if (ipv6 === null) return answer('down', `${address.text} is not configured on any interface`);
  if (ipv6 !== undefined) return ipv6Answer(address, ipv6, resource);
  const seen = (await addressTable()) === null ? glimpse(address) : null;
  if (seen !== null) {
    return {...answer('up', remarks(resource, address, seen)), ...removalByHand(address, seen)};
  }
  const found = await lookUp(address);
  if (typeof found === 'string') return answer('unknown', found);
  if (found === null) return answer('down', `${address.text} is not configured on any interface`);
  const {at, held} = found;
  const text = remarks(resource, address, {device: at.name, prefix: held.prefix});
  const place = {device: at.name, prefix: held.prefix, leads: dependents(found).length > 0};
  return {
    ...answer('up', at.hasCarrier === false ? `${text}, which has no carrier` : text),
    ...removalByHand(address, place),
  };
}

function ipv6Answer(address: IpAddress, line: Ipv6Line, resource: IpResource): ProbeOutcome {
  if (line.state === 'ok') {
    const seen = remarks(resource, address, {device: line.device, prefix: null});
    return {...answer('up', seen), ...removalByHand(address, line)};
  }
  const why =
    line.state === 'duplicate'
      ? 'another host has the same address'
      : 'duplicate address detection has not finished';
  return answer('unknown', `${address.text} on ${line.device} is ${line.state}: ${why}`);
}

/**
 * Builds the status text: the interface that has the address, and any difference from the
 * configured interface or prefix.
 */
function remarks(
  resource: IpResource,
  address: IpAddress,
  seen: {readonly device: string; readonly prefix: number | null},
): string {
  const parts = [`${address.text} on ${seen.device}`];
  if (seen.device !== resource.device) {
    parts.push(`current dev ${seen.device}, expected ${resource.device}`);
  }
  const isOther = seen.prefix !== null && resource.prefix !== null;
  if (isOther && seen.prefix !== resource.prefix) {
    parts.push(`current netmask ${seen.prefix}, expected ${resource.prefix}`);
  }
  return parts.join('; ');
}
