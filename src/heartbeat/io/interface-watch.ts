/**
 * Monitors one network interface: whether it exists, has our address and has carrier. If a cable is
 * cut, sending causes no error. If the address is missing, the socket receives nothing. So the
 * carrier and the address must both be checked.
 */

import {isIPv6} from 'node:net';
import {networkInterfaces, type NetworkInterfaceInfo} from 'node:os';
import {followInterfaces} from '../../base/host/follow-interfaces.ts';
import {readCarrier} from '../../base/host/interface-state.ts';
import {isLinkLocal} from '../../base/common/ip-address.ts';

/** The state of the interface. `address` is null if the interface has no suitable address. */
export interface InterfaceState {
  readonly iface: string | null;
  readonly address: string | null;
  /** The error message, or null if the interface works. */
  readonly fault: string | null;
}

export interface InterfaceWatchOptions {
  /** The name of the interface. Null if the interface is found by its address. */
  readonly iface: string | null;
  /** The address that the interface must have. If null, one of its addresses is chosen. */
  readonly address: string | null;
  readonly family: 4 | 6;
  /** True if packets must pass routers, which they can not do from a link-local address. */
  readonly isRouted?: boolean;
  /** Called after each change. */
  readonly onChange: (now: InterfaceState, before: InterfaceState) => void;
}

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>;

export class InterfaceWatch {
  readonly #options: InterfaceWatchOptions;
  readonly #unfollow: () => void;
  #state: InterfaceState;
  #closed = false;

  /** Finds the address at once. The carrier is checked in the background. */
  constructor(options: InterfaceWatchOptions) {
    this.#options = options;
    this.#state = findAddress(options, interfaces(), null);
    this.#unfollow = followInterfaces(() => this.#check());
  }

  get state(): InterfaceState {
    return this.#state;
  }

  close(): void {
    this.#closed = true;
    this.#unfollow();
  }

  /** True if the interface is known to work. */
  async #check(): Promise<boolean> {
    const found = findAddress(this.#options, interfaces(), this.#state.address);
    // The system does not list an interface that has no carrier. So if our address was not found,
    // the cause may be a lost carrier. To find out, check the interface that last had the address.
    const iface = found.iface ?? this.#state.iface;
    const carrierFault = await (iface === null ? null : readCarrier(iface));
    if (this.#closed) return true;
    const fault = carrierFault ?? found.fault;
    const before = this.#state;
    this.#state = {iface, address: found.address, fault};
    const same =
      before.iface === iface && before.address === found.address && before.fault === fault;
    if (!same) this.#options.onChange(this.#state, before);
    return fault === null && carrierFault === null;
  }
}

function findAddress(
  wanted: InterfaceWatchOptions,
  found: Interfaces,
  last: string | null,
): InterfaceState {
  const family = wanted.family === 4 ? 'IPv4' : 'IPv6';
  for (const [name, addresses] of Object.entries(found)) {
    if (wanted.iface !== null && wanted.iface !== name) continue;
    const fitting = (addresses ?? []).flatMap(({address, family: ofAddress, cidr}) => {
      // Linux accepts every address of the loopback network, although it lists only the first.
      if (cidr === '127.0.0.1/8' && wanted.address?.startsWith('127.')) return [wanted.address];
      const fits = wanted.address === null ? wanted.iface !== null : wanted.address === address;
      return fits && ofAddress === family ? [address] : [];
    });
    const address = wanted.family === 4 ? fitting[0] : ownIpv6(fitting, wanted, last);
    if (address !== undefined) return {iface: name, address, fault: null};
  }
  return {iface: wanted.iface, address: null, fault: addressFault(wanted)};
}

/**
 * Chooses an IPv6 address that is the node's own, and not that of a service. Linux lists the newest
 * first, so this is the one in use, or else the last.
 */
function ownIpv6(
  addresses: readonly string[],
  {isRouted = false}: InterfaceWatchOptions,
  last: string | null,
): string | undefined {
  const suited = addresses.filter((address) => isLinkLocal(address) !== isRouted);
  const choice = suited.length > 0 ? suited : addresses;
  return choice.find((address) => address === last) ?? choice.at(-1);
}

function interfaces(): Interfaces {
  try {
    return networkInterfaces();
  } catch {
    // The system may fail to list the interfaces, for example if too many files are open. The
    // interface then counts as missing until the next check.
    return {};
  }
}

function addressFault(wanted: InterfaceWatchOptions): string | null {
  const {iface, address} = wanted;
  if (address !== null) {
    const where = iface === null ? 'this host' : iface;
    return isAny(address) ? null : `${where} does not have the address ${address}`;
  }
  return iface === null ? null : `${iface} has no IPv${wanted.family} address`;
}

/** True for 0.0.0.0 and ::, which stand for all addresses of the host. */
function isAny(address: string): boolean {
  return address === '0.0.0.0' || (isIPv6(address) && /^[0:]+$/.test(address));
}
