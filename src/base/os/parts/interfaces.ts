/** An interface, its addresses, and the place for a new one. */

import type {IpAddress} from '../../common/ip-address.ts';

export interface InterfaceAddress {
  readonly address: IpAddress;
  readonly prefix: number;
  /**
   * The result of duplicate address detection. `tentative` means that it has not finished.
   * `duplicate` means that another host has the address.
   */
  readonly state: 'ok' | 'tentative' | 'duplicate';
  /** True if Linux removes this address together with the primary address of its network. */
  readonly secondary: boolean;
}

export interface Interface {
  readonly name: string;
  /** The number of the interface in the kernel. Null if the program does not report it. */
  readonly index: number | null;
  /** The hardware address as `ip` or `ifconfig` prints it. Null if none is printed. */
  readonly hardware: string | null;
  /** The hardware address for broadcasts, or null. */
  readonly broadcast: string | null;
  readonly isUp: boolean;
  /** True if the interface has carrier. Null if this is unknown. */
  readonly hasCarrier: boolean | null;
  /** True if the interface uses ARP or neighbour discovery. */
  readonly hasNeighbours: boolean;
  readonly addresses: readonly InterfaceAddress[];
}

export interface Held {
  readonly at: Interface;
  readonly held: InterfaceAddress;
}

export interface Placement {
  readonly address: IpAddress;
  /** The length of the prefix, or the text `PREFIX` while the length is unknown. */
  readonly prefix: number | 'PREFIX';
  readonly device: string;
  /** On Linux, a label such as `eth0:1`, which ifconfig shows. Null if there is none. */
  readonly label: string | null;
  /** True if the host has a route that includes the network, and must keep using it. */
  readonly isCovered?: boolean;
  /** True if a search has just found no other host with the address, so the kernel need not. */
  readonly isAlone?: boolean;
}

export type KnownPlacement = Placement & {readonly prefix: number};
