/** Removes an address of a service without its driver. The guard uses this at its deadline. */

import type {HeldAddress} from '../common/kill-target.ts';
import {parseAddress, type IpAddress} from '../common/ip-address.ts';
import {isListedByProgram, removeByProgram} from './address-programs.ts';
import type {KernelAddress, KernelAddresses} from '../os/parts/sockets.ts';
import {system} from '../os/system.ts';

interface Listing {
  readonly byHex: Map<string, readonly KernelAddress[]>;
  /** The interfaces on which a removal may still take other addresses with it. */
  readonly shared: Set<number>;
}

let netlink: KernelAddresses | null = null;
/** Kept until the calling code yields, so that a thousand removals need only one list. */
let listing: Listing | null = null;

/** Loads what a removal needs, so that it later needs no disk and starts no program. */
export async function prepareRemoval(): Promise<void> {
  netlink ??= await system.network.openAddresses();
  listed();
}

/** Begins the removal, and does not wait. `hasAddress` shows the result. Never throws. */
export function removeAddress(held: HeldAddress): void {
  try {
    const address = parsed(held);
    if (!removeByNetlink(address)) removeByProgram(address);
  } catch {
    // `hasAddress` finds the address, or throws too.
  }
}

/** Also sees an interface that is down or has no carrier. Throws if that can not be found out. */
export function hasAddress(held: HeldAddress): boolean {
  const address = parsed(held);
  return listed()?.byHex.has(hexOf(address)) ?? isListedByProgram(address);
}

/** False if the addresses can not be listed in this way. */
function removeByNetlink(address: IpAddress): boolean {
  const known = listed();
  if (netlink === null || known === null) return false;
  const hex = hexOf(address);
  let isConfirmed = true;
  for (const one of known.byHex.get(hex) ?? []) {
    const leads = address.family === 4 && !one.isSecondary;
    if (leads && known.shared.delete(one.index)) netlink.keepSecondaries(one.index);
    if (!netlink.remove(one)) isConfirmed = false;
  }
  if (isConfirmed) known.byHex.delete(hex);
  else listing = null;
  return true;
}

function listed(): Listing | null {
  if (listing !== null) return listing;
  const all = netlink?.list() ?? null;
  if (all === null) return null;
  const shared = new Set(all.filter((one) => one.isSecondary).map(({index}) => index));
  listing = {byHex: Map.groupBy(all, ({hex}) => hex), shared};
  queueMicrotask(() => (listing = null));
  return listing;
}

function parsed({address}: HeldAddress): IpAddress {
  const found = parseAddress(address);
  if (found === null) throw new Error(`${address} is not an address`);
  return found;
}

function hexOf({bytes}: IpAddress): string {
  return Buffer.from(bytes).toString('hex');
}
