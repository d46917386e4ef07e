/**
 * A raw socket for ICMP (icmp(7), raw(7)), through koffi. Its functions never wait, so they can be
 * called in the event loop.
 */

import {loadSocketCalls, type SocketCalls} from './libc-socket.ts';
import type {IcmpSocket} from './parts/sockets.ts';

/** What differs between the systems. */
export interface IcmpDialect {
  /** SOCK_CLOEXEC and MSG_DONTWAIT. */
  readonly closeOnExec: number;
  readonly dontWait: number;
  /** The two bytes with which struct sockaddr_in begins. */
  readonly addressHead: readonly [number, number];
  /** Lets the kernel drop all but echo replies. */
  readonly filter?: (calls: SocketCalls, fd: number) => void;
}

const afInet = 2;
const sockRaw = 3;
const protocolIcmp = 1;
const packetBytesMax = 256;

/**
 * Opens a raw ICMP socket. Returns null if koffi is missing, as it may be on FreeBSD. Returns an
 * error message if the system refuses the socket, for example because this process is not root.
 */
export async function openIcmp(dialect: IcmpDialect): Promise<IcmpSocket | string | null> {
  const {closeOnExec, dontWait} = dialect;
  const calls = await loadSocketCalls().catch(() => null);
  if (calls === null) return null;
  const fd = calls.socket(afInet, sockRaw | closeOnExec, protocolIcmp);
  if (fd < 0) return `a raw socket could not be opened (errno ${calls.errno()})`;
  dialect.filter?.(calls, fd);
  const buffer = Buffer.alloc(packetBytesMax);
  return {
    send: (address, bytes) => {
      const to = socketAddress(address, dialect);
      const message = Buffer.from(bytes);
      const sent = calls.sendto(fd, message, message.length, dontWait, to, to.length);
      return sent === message.length ? null : `errno ${calls.errno()}`;
    },
    receive: () => {
      const count = calls.recv(fd, buffer, buffer.length, dontWait);
      return count > 0 ? Uint8Array.from(buffer.subarray(0, count)) : null;
    },
    close: () => void calls.close(fd),
  };
}

/** struct sockaddr_in. */
function socketAddress(address: string, {addressHead}: IcmpDialect): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.set(addressHead);
  bytes.set(address.split('.').map(Number), 4);
  return bytes;
}
