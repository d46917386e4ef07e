/** Sockets that Node.js does not offer. Their functions never wait. */

import type {Hint} from '../../common/hint.ts';
import type {IpAddress} from '../../common/ip-address.ts';
import type {Held, Interface, InterfaceAddress, KnownPlacement} from './interfaces.ts';

export interface IcmpSocket {
  /** Sends a packet. Returns null if it was sent, else the reason why not. */
  send(address: string, bytes: Uint8Array): string | null;
  /** The next packet that has arrived, for IPv4 with its header. Null if there is none. */
  receive(): Uint8Array | null;
  close(): void;
}

export interface LinkSocket {
  /** Sends a packet. Returns null if it was sent, else the reason why not. */
  send(packet: Uint8Array): string | null;
  /** The next packet that has arrived. Null if there is none. */
  receive(): Uint8Array | null;
  close(): void;
}

/** A packet with its Ethernet type and the hardware address that it goes to. */
export interface LinkFrame {
  readonly type: number;
  readonly to: readonly number[];
  readonly bytes: Uint8Array;
}

/** One socket for all interfaces, which lasts as long as the process. */
export interface LinkSender {
  /** Returns null if the packet was sent, else the reason why not. */
  send(interfaceIndex: number, frame: LinkFrame): string | null;
  /** True if this host is an IPv6 router on the interface. */
  routesIpv6(device: string): boolean;
}

export interface KernelAddress {
  /** The 4 or 16 bytes of the address, in hexadecimal. */
  readonly hex: string;
  /** The index of its interface. */
  readonly index: number;
  /** True for an IPv4 address that Linux removes together with the first one of its network. */
  readonly isSecondary: boolean;
  /** The kernel's own description, which also names the address in a request. */
  readonly body: Buffer;
}

/** The addresses of all interfaces, reached without a program, a file or a wait. */
export interface KernelAddresses {
  /** Null if they are unknown. */
  list(): readonly KernelAddress[] | null;
  /** True if the kernel confirms it. */
  remove(address: KernelAddress): boolean;
  /** Afterwards no removal on this interface takes other addresses with it. */
  keepSecondaries(index: number): void;
}

/** The interfaces and addresses of this host, kept by the events of the kernel. */
export interface AddressTable {
  /** What `listCommand` shows, but newer addresses come last. Null if that is unknown. */
  interfaces(): readonly Interface[] | null;
  /** Null if no interface has the address now. Undefined if that is unknown. */
  find(address: IpAddress): Held | null | undefined;
  /** These do what `addCommand` and `deleteCommand` do. They return null, or why they failed. */
  add(index: number, place: KnownPlacement): string | null;
  delete(index: number, held: InterfaceAddress): string | null;
  /** Makes an IPv4 address the newest of its interface. Returns null, or why that has failed. */
  moveToEnd(index: number, place: KnownPlacement): string | null;
  /**
   * Reports each change, and null for lost ones. The changes of IPv4 addresses that this table has
   * made are reported only with `withOwn`. Returns how to end that, or null if it can not listen.
   */
  listen(
    tell: (hint: Hint | null) => void,
    options?: {readonly withOwn: boolean},
  ): (() => void) | null;
}

/** Each returns a message if the system refuses the socket. */
export interface Packets {
  openSender(): Promise<LinkSender | string>;
  openArp(interfaceIndex: number, everybody?: readonly number[]): Promise<LinkSocket | string>;
  /** Asks all hosts of a link from the address `source`, and receives what they send to it. */
  openIcmpv6(interfaceIndex: number, source: readonly number[]): Promise<LinkSocket | string>;
  openIpv4Tap(
    device: string,
    wanted: {readonly protocol: number; readonly group: readonly number[]},
  ): Promise<LinkSocket | string>;
}
