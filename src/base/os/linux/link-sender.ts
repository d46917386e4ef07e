/**
 * Sends packets on any interface (packet(7)). The socket has no protocol, so it receives nothing.
 * It is never bound and never closed: both would make the caller wait for the kernel's readers.
 */

import {readFileSync} from 'node:fs';
import {loadSocketCalls} from '../libc-socket.ts';
import type {LinkSender} from '../parts/sockets.ts';
import {packetAddress} from './link-socket.ts';
import {closeOnExec, dontWait} from './sockets.ts';

const afPacket = 17;
const sockDgram = 2;

let opened: LinkSender | null = null;

/** Returns a message if the system refuses the socket. */
export async function openSender(): Promise<LinkSender | string> {
  const calls = await loadSocketCalls();
  // Another caller may have opened it meanwhile.
  if (opened !== null) return opened;
  const fd = calls.socket(afPacket, sockDgram | closeOnExec, 0);
  if (fd < 0) return `a packet socket could not be opened (errno ${calls.errno()})`;
  opened = {
    send(index, {type, to, bytes}) {
      const [data, address] = [Buffer.from(bytes), packetAddress(index, type, to)];
      const sent = calls.sendto(fd, data, data.length, dontWait, address, address.length);
      return sent === data.length ? null : `errno ${calls.errno()}`;
    },
    routesIpv6,
  };
  return opened;
}

function routesIpv6(device: string): boolean {
  try {
    return Number(readFileSync(`/proc/sys/net/ipv6/conf/${device}/forwarding`, 'utf8')) > 0;
  } catch {
    return false; // The interface has gone, or has no IPv6.
  }
}
