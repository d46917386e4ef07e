/**
 * A raw socket for ICMP (icmp(7), raw(7)), through koffi. Its functions never wait, so they can be
 * called in the event loop.
 */

import {closeOnExec, dontWait, loadSocketCalls} from './libc-socket.ts';
import {system} from '../../os/system.ts';

export interface IcmpSocket {
  /** Sends a packet. Returns null if it was sent, else the reason why not. */
  send(address: string, bytes: Uint8Array): string | null;
  /** The next packet that has arrived, with its IP header. Null if there is none. */
  receive(): Uint8Array | null;
  close(): void;
}

const afInet = 2;
const sockRaw = 3;
const protocolIcmp = 1;
/**
 * The setsockopt(2) arguments for the ICMP filter of Linux (raw(7)): level, option and value. The
 * value blocks all ICMP types except echo replies (type 0).
 */
const solRaw = 255;
const icmpFilter = 1;
const allButReplies = 0xfffffffe;
const packetBytesMax = 256;

/**
 * Opens a raw ICMP socket. Returns null if koffi, the package for calling C functions, is missing.
 * Returns an error message if the system refuses the socket, for example because this process does
 * not run as root.
 */
export async function openIcmp(): Promise<IcmpSocket | string | null> {
  const calls = await loadSocketCalls();
  if (calls === null) return null;
  const fd = calls.socket(afInet, sockRaw | closeOnExec, protocolIcmp);
  if (fd < 0) return `a raw socket could not be opened (errno ${calls.errno()})`;
  if (system.name === 'linux') {
    const mask = Buffer.alloc(4);
    mask.writeUInt32LE(allButReplies);
    calls.setsockopt(fd, solRaw, icmpFilter, mask, mask.length);
  }
  const buffer = Buffer.alloc(packetBytesMax);
  return {
    send: (address, bytes) => {
      const to = socketAddress(address);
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

/** struct sockaddr_in. On BSD it begins with its length, on Linux with the address family. */
function socketAddress(address: string): Buffer {
  const bytes = Buffer.alloc(16);
  if (system.name === 'freebsd') bytes.set([bytes.length, afInet]);
  else bytes.writeUInt16LE(afInet);
  bytes.set(address.split('.').map(Number), 4);
  return bytes;
}
