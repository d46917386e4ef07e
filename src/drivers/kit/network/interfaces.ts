/** Network interfaces and their addresses, in one common form for `ip` and `ifconfig`. */

import type {Hint} from '../../../base/common/hint.ts';
import {sameAddress, sameNetwork, type IpAddress} from '../../../base/common/ip-address.ts';
import type {Held, Interface, InterfaceAddress} from '../../../base/os/parts/interfaces.ts';

export type {Held, Interface};

/**
 * Searches all interfaces for the address. Returns the interface and its entry for this address.
 * Null if no interface has the address.
 */
export function findAddress(interfaces: readonly Interface[], address: IpAddress): Held | null {
  for (const at of interfaces) {
    const held = at.addresses.find((one) => sameAddress(one.address, address));
    if (held !== undefined) return {at, held};
  }
  return null;
}

export const noPrefix = 'netmask is not set nor guessable';

/**
 * Guesses the prefix of an address from the addresses that the interface already has. Null if none
 * of them is in the same network.
 */
export function guessPrefix(on: Interface, address: IpAddress): number | null {
  const around = on.addresses.find(
    (one) => one.prefix < address.bytes.length * 8 && sameNetwork(one.address, address, one.prefix),
  );
  return around?.prefix ?? null;
}

/**
 * True if one of the host's own addresses has a wider network around that of the new address. The
 * route of the narrower network would win, and make the new address the source of connections.
 */
export function isCoveredOn(
  on: Interface,
  {address, prefix}: Pick<InterfaceAddress, 'address' | 'prefix'>,
  ofServices: ReadonlySet<string>,
): boolean {
  if (address.family !== 4 || prefix === 32) return false;
  return on.addresses
    .filter((one) => one.prefix < prefix && !ofServices.has(one.address.text))
    .some((one) => sameNetwork(one.address, address, one.prefix));
}

/** Returns OpenSVC's error message if no address can be added to the interface, otherwise null. */
export function interfaceFault(
  {device, checkCarrier}: {readonly device: string; readonly checkCarrier: boolean},
  on: Interface | undefined,
): string | null {
  if (on === undefined) return `interface ${device} not found. Cannot stack over it.`;
  if (!on.isUp) return `interface ${device} is not up. Cannot stack over it.`;
  return checkCarrier && on.hasCarrier === false ? `interface ${device} no-carrier.` : null;
}

/**
 * True if a system event concerns the interface or the address on it. Example: `LINK eth0 DOWN`.
 */
export function concernsAddress(
  {device, address}: {readonly device: string; readonly address: IpAddress | null},
  {source, words}: Hint,
): boolean {
  const [what, on, which] = words;
  if (source === 'devd') return what === 'IFNET' && on === device;
  if (source !== 'ip' || on !== device) return false;
  return what !== 'ADDRESS' || address === null || which === address.text;
}
