/** The TCP connections of this host, and segments that belong to none of its sockets. */

import type {Connection} from '../../common/connection.ts';
import type {IpAddress} from '../../common/ip-address.ts';

export interface Segment {
  /** The 4 or 16 bytes of the receiver's address. */
  readonly to: Uint8Array;
  /** With its TCP header and checksum, without an IP header. */
  readonly bytes: Buffer;
}

export interface Sent {
  readonly count: number;
  /** Why the others were not sent. It names no receiver. */
  readonly fault: string | null;
  /** The places of the segments that the packet filter of this host has dropped, if any. */
  readonly filtered?: readonly number[];
}

/** A socket on which a server waits for clients. */
export interface BoundSocket {
  /** The 4 or 16 bytes of its address in hexadecimal. All zeros is the wildcard address. */
  readonly address: string;
  readonly port: number;
  /** Identifies the socket in the result of `socketsOf`. */
  readonly id: number;
  /** True if it is known that an IPv6 socket accepts no IPv4 clients. */
  readonly isIpv6Only: boolean;
}

/** No function but `refuse` makes the event loop wait. */
export interface Connections {
  /**
   * Passes each connection on these addresses to `take`, until that returns false. It includes
   * those whose end the client has not confirmed. Returns null, or why the list is incomplete.
   */
  list(
    addresses: readonly IpAddress[],
    take: (connection: Connection) => boolean,
  ): Promise<string | null>;
  /** Changes when a connection of this host begins or ends. Null if that is not known. */
  stamp?(): string | null;
  /** As `list`, for listeners, on any address. */
  listeners(take: (listener: Connection) => boolean): Promise<string | null>;
  /** The same listeners in more detail. Null if they cannot be listed. */
  tcpListeners(): Promise<readonly BoundSocket[] | null>;
  /** The UDP sockets that have no fixed peer. Null if they cannot be listed. */
  udpSockets(): Promise<readonly BoundSocket[] | null>;
  /**
   * The ids of the sockets that these processes have open. Null if they cannot all be read, or if
   * one of the processes is in another network namespace.
   */
  socketsOf(pids: readonly number[]): Promise<ReadonlySet<number> | null>;
  /** As `socketsOf`, for the processes of this network namespace whose name matches. */
  socketsOfPrograms(names: RegExp): Promise<ReadonlySet<number> | null>;
  /**
   * False only if the kernel is known not to balance or redirect packets, so that a client
   * needs a socket on the address to which it connects. `path` is the PATH for programs.
   */
  mayForward(path: string): Promise<boolean>;
  /** Ends the connections on addresses that this host no longer has. Returns as `list` does. */
  end(addresses: readonly IpAddress[]): Promise<string | null>;
  /**
   * Refuses new connections to the sockets on which these processes listen, until this process
   * exits. Does nothing if the system lacks the means. `path` is the PATH for programs. This reads
   * the descriptors of the processes synchronously, so it is for a helper process.
   */
  refuse?(pids: readonly number[], path: string): Promise<void>;
  /** Sends at most 128 segments. `address` must be one of this host. */
  send(
    from: {readonly address: IpAddress; readonly device: string},
    segments: readonly Segment[],
  ): Promise<Sent>;
}
