/** The start and the stop of an address, as commands for `--dry-run` and for the log. */

import type {IpResource} from './type.ts';
import type {IpAddress} from '../../../base/common/ip-address.ts';
import type {Placement} from '../../../base/os/parts/network.ts';
import {system} from '../../../base/os/system.ts';
import {probeCount} from './conflict.ts';
import {listCommand} from '../read-interfaces.ts';

/**
 * The commands of a start or stop, as text. If the configuration has a name instead of an address,
 * the commands contain this name. If the configuration has no prefix, they contain `PREFIX`.
 */
export function describe(resource: IpResource, action: 'start' | 'stop'): readonly string[] {
  const {name, device, label, prefix} = resource;
  const address = resource.address ?? {family: 4 as const, text: name, bytes: []};
  const place = {address, prefix: prefix ?? ('PREFIX' as const), device, label};
  return [listCommand.join(' '), ...commandsFor(place, action)];
}

export function commandsFor(place: Placement, action: 'start' | 'stop'): readonly string[] {
  if (action === 'stop') return [system.network.deleteCommand(place).join(' ')];
  const {address, device} = place;
  const isIpv4 = address.family === 4;
  const asks = isIpv4 ? [`# ARP on ${device}: who has ${address.text}? ${probeCount} times`] : [];
  return [
    system.network.pingCommand(address, 1).join(' '),
    ...asks,
    system.network.addCommand(place).join(' '),
    `# ${announcementOf(address, device)}`,
  ];
}

export function announcementOf({family, text}: IpAddress, device: string): string {
  const what = family === 4 ? 'gratuitous ARP' : 'unsolicited neighbour advertisements';
  return `${what} for ${text} on ${device}`;
}
