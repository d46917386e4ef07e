/**
 * Parses the output of `ip -j addr show` (iproute2). If any entry is malformed, the whole output is
 * rejected. Skipping the entry could make an address look absent while this node still has it.
 */

import {isObject, parseJson} from '../../common/fields.ts';
import {parseAddress} from '../../common/ip-address.ts';
import type {Interface, InterfaceAddress} from '../parts/network.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns the interfaces. Null if the text is not the output of `ip -j addr show`, or if any part
 * has an unexpected form.
 */
export function parseIpJson(text: string): readonly Interface[] | null {
  const told = toldIn(parseJson(text));
  const found = told?.map(interfaceOf);
  // An empty list is wrong, because there is always a loopback interface.
  return found === undefined || found.length === 0 || !isWhole(found) ? null : found;
}

/**
 * Returns the entries of a JSON list, without the empty objects. When `ip` filters its output, it
 * prints `{}` in place of each entry that it leaves out. Null if `list` is not a list of objects.
 */
function toldIn(list: unknown): readonly Fields[] | null {
  if (!Array.isArray(list) || !list.every(isObject)) return null;
  return list.filter((one) => Object.keys(one).length > 0);
}

function isWhole<Part>(parts: readonly (Part | null)[]): parts is readonly Part[] {
  return !parts.includes(null);
}

function interfaceOf(link: Fields): Interface | null {
  const {ifname, ifindex, address, broadcast, addr_info: infos} = link;
  const addresses = toldIn(infos)?.map(addressOf);
  if (typeof ifname !== 'string' || addresses === undefined || !isWhole(addresses)) return null;
  const flags = Array.isArray(link['flags']) ? link['flags'] : [];
  return {
    name: ifname,
    index: typeof ifindex === 'number' ? ifindex : null,
    hardware: typeof address === 'string' ? address : null,
    broadcast: typeof broadcast === 'string' ? broadcast : null,
    isUp: flags.includes('UP'),
    hasCarrier: flags.includes('LOWER_UP'),
    hasNeighbours: !flags.includes('NOARP') && !flags.includes('LOOPBACK'),
    addresses,
  };
}

function addressOf(info: Fields): InterfaceAddress | null {
  const {local, prefixlen} = info;
  const address = typeof local === 'string' ? parseAddress(local) : null;
  if (address === null || typeof prefixlen !== 'number') return null;
  const isDuplicate = info['dadfailed'] === true;
  const state = isDuplicate ? 'duplicate' : info['tentative'] === true ? 'tentative' : 'ok';
  return {address, prefix: prefixlen, state, secondary: info['secondary'] === true};
}
