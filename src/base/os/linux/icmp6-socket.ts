/** A raw socket for the echoes of ICMPv6 (ipv6(7), RFC 3542). Its functions never wait. */

import {parseScoped} from '../../common/ip-address.ts';
import {loadSocketCalls} from '../libc-socket.ts';
import type {IcmpSocket} from '../parts/sockets.ts';
import {closeOnExec, dontWait} from './sockets.ts';

const afInet6 = 10;
const sockRaw = 3;
const protocolIcmp6 = 58;
const icmp6Filter = 1;
const echoReply = 129;
const packetBytesMax = 256;

/** Returns a message if the system refuses the socket. */
export async function openIcmp6(): Promise<IcmpSocket | string> {
  const calls = await loadSocketCalls();
  const fd = calls.socket(afInet6, sockRaw | closeOnExec, protocolIcmp6);
  if (fd < 0) return `a raw socket could not be opened (errno ${calls.errno()})`;
  // One bit for each type of message. Linux drops those whose bit is set.
  const dropped = Buffer.alloc(32, 0xff);
  dropped[echoReply >> 3] = 0xff ^ (1 << (echoReply & 7));
  calls.setsockopt(fd, protocolIcmp6, icmp6Filter, dropped, dropped.length);
  const buffer = Buffer.alloc(packetBytesMax);
  return {
    send: (text, bytes) => {
      const target = parseScoped(text);
      if (target === null) return 'not an address';
      const index = target.scope === null ? 0 : calls.indexOf(target.scope);
      if (target.scope !== null && index === 0) return `there is no interface ${target.scope}`;
      // struct sockaddr_in6
      const to = Buffer.alloc(28);
      to.writeUInt16LE(afInet6, 0);
      to.set(target.address.bytes, 8);
      to.writeUInt32LE(index, 24);
      const sent = calls.sendto(fd, Buffer.from(bytes), bytes.length, dontWait, to, to.length);
      return sent === bytes.length ? null : `errno ${calls.errno()}`;
    },
    receive: () => {
      const count = calls.recv(fd, buffer, buffer.length, dontWait);
      return count > 0 ? Uint8Array.from(buffer.subarray(0, count)) : null;
    },
    close: () => void calls.close(fd),
  };
}
