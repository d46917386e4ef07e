/** The addresses by which other machines can reach this one. */

import {networkInterfaces} from 'node:os';
import {familyOf, isLinkLocal} from '../common/ip-address.ts';

function listed(): ReturnType<typeof networkInterfaces> {
  try {
    return networkInterfaces();
  } catch {
    return {}; // Too many files are open, or a sandbox forbids it.
  }
}

/** All addresses of the working interfaces, except for those of the loopback interface. */
export function localAddresses(): readonly string[] {
  const all = Object.values(listed()).flatMap((infos) => infos ?? []);
  return all.filter(({internal}) => !internal).map(({address}) => address);
}

/**
 * One address for each interface that works: IPv4 if it has one, else IPv6, and a link-local one
 * only if it has no other.
 */
export function ownAddresses(): ReadonlyMap<string, string> {
  const rankOf = (text: string): number => (familyOf(text) === 4 ? 0 : isLinkLocal(text) ? 2 : 1);
  const found = new Map<string, string>();
  for (const [label, infos = []] of Object.entries(listed())) {
    const name = label.split(':')[0]!;
    for (const {address, internal} of infos) {
      const known = found.get(name);
      if (internal || (known !== undefined && rankOf(known) <= rankOf(address))) continue;
      found.set(name, address);
    }
  }
  return found;
}
