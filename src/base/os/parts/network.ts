/** Interfaces and addresses. */

import type {IpAddress} from '../../common/ip-address.ts';
import type {Interface, InterfaceAddress, KnownPlacement, Placement} from './interfaces.ts';
import type {Connections} from './connections.ts';
import type {Holds} from './holds.ts';
import type {AddressTable, IcmpSocket, KernelAddresses, Packets} from './sockets.ts';

export type {Interface, InterfaceAddress, KnownPlacement, Placement};

export interface Network {
  readonly listCommand: readonly string[];
  /** Null if any part of the output is not understood. */
  parseList(text: string): readonly Interface[] | null;
  addCommand(place: Placement): readonly string[];
  deleteCommand(place: Omit<Placement, 'label'>): readonly string[];
  /** Sends one ping, and ends after `seconds` at most. Exit code 0 means that a host answered. */
  pingCommand(address: Pick<IpAddress, 'family' | 'text'>, seconds: number): readonly string[];
  /** Null if ha can not filter packets here, so that no client is held back. */
  readonly holds: Holds | null;
  /** True if the kernel tells the neighbours about a new address. */
  readonly announcesItself: boolean;
  /** Null if only `listCommand` shows interfaces and carrier. Node.js then ignores the carrier. */
  readonly files: {
    names(): Promise<readonly string[] | null>;
    carrier(device: string): Promise<CarrierFault>;
    /** Also looks at the cards below a virtual interface. */
    uplink(device: string): Promise<CarrierFault>;
    /** The ARP table. Empty if it can not be read. */
    neighbours(): Promise<string>;
    boundUdpPorts(): Promise<readonly number[]>;
    /** Null if no known manager of the network would remove an address from the interface. */
    addressRemover(device: string): Promise<AddressRemover | null>;
    guestAddresses(): Promise<readonly GuestAddress[]>;
  } | null;
  /** Null if ha can not send and watch the packets of one interface here. */
  readonly packets: Packets | null;
  /** Null if ha can not list TCP connections here, so that no client is woken. */
  readonly connections: Connections | null;
  /** Null where only ping(8) is used, or a message if the system refuses the socket. */
  openIcmp(): Promise<IcmpSocket | string | null>;
  /** The same for IPv6. */
  openIcmp6(): Promise<IcmpSocket | string | null>;
  /** Null if only programs can list and remove addresses. */
  openAddresses(): Promise<KernelAddresses | null>;
  /** The same for each caller. Null if only programs can list addresses. */
  addressTable(): Promise<AddressTable | null>;
}

/** An address that the agent of a cloud image, such as cloud-init, configures on this host. */
export interface GuestAddress {
  readonly address: string;
  readonly file: string;
  /** How to keep the agent from doing that. */
  readonly hint: string;
}

export interface AddressRemover {
  readonly manager: string;
  /** The setting that prevents it. */
  readonly hint: string;
}

/** What is wrong with an interface. Null if it has carrier, undefined if this is unknown. */
export type CarrierFault = string | null | undefined;
