/**
 * Hears of what may have taken a route or a rule away. Linux drops routes of IPv4 without a word
 * when an address or a link goes, so these events count too.
 */

import type {IpAddress} from '../../common/ip-address.ts';
import {loadSocketCalls} from '../libc-socket.ts';
import {openRouteSocket} from './address-netlink.ts';
import {messagesIn, partBytes, sizes, types, valueIn, words} from './netlink-messages.ts';
import {dontWait} from './sockets.ts';

/**
 * struct sockaddr_nl with the groups of links, and of addresses, routes and rules of both kinds.
 */
const groups = [16, 0, 0x1 | 0x10 | 0x40 | 0x80 | 0x100 | 0x400 | 0x4_0000];
/** From linux/rtnetlink.h and linux/netlink.h. */
const ofRoutes = {added: 24, deleted: 25, deletedRule: 33, replaces: 0x100, size: 12, target: 1};
const others = [types.link, types.deleteLink, types.deleteAddress, ofRoutes.deletedRule];
/** EAGAIN: no event waits. */
const nothingWaits = 11;
const readsMax = 256;

/** Names the destination of a route, as `listenToRoutes` does. */
export function destinationOf({bytes}: Pick<IpAddress, 'bytes'>, prefix: number): string {
  return prefix === 0 ? 'default' : `${bytes.join('.')}/${prefix}`;
}

/**
 * Tells the destination of a route that was deleted or replaced, or null if anything may be gone.
 * Returns false if it can not listen. It listens until the process ends.
 */
export async function listenToRoutes(tell: (destination: string | null) => void): Promise<boolean> {
  const calls = await loadSocketCalls();
  const fd = openRouteSocket(calls);
  if (fd < 0) return false;
  const [address, part] = [words(...groups), Buffer.alloc(partBytes)];
  let unwatch: (() => void) | null = null;
  const take = (isBroken: boolean): void => {
    for (let reads = 0; reads < readsMax; reads += 1) {
      const count = calls.recv(fd, part, partBytes, dontWait);
      if (count < 0 && calls.errno() === nothingWaits) break;
      if (count <= 0) tell(null);
      else for (const message of messagesIn(part.subarray(0, count))) hear(message, tell);
    }
    if (!isBroken) return;
    // An overflow is an error of the socket, after which the event loop no longer watches it.
    unwatch?.();
    unwatch = calls.watch(fd, take);
  };
  if (calls.bind(fd, address, address.length) === 0) unwatch = calls.watch(fd, take);
  if (unwatch === null) calls.close(fd);
  return unwatch !== null;
}

function hear(message: Buffer, tell: (destination: string | null) => void): void {
  const type = message.readUInt16LE(4);
  if (others.includes(type)) return tell(null);
  const isReplaced = type === ofRoutes.added && (message.readUInt16LE(6) & ofRoutes.replaces) !== 0;
  if (type !== ofRoutes.deleted && !isReplaced) return;
  const body = message.subarray(sizes.header);
  const bytes = [...(valueIn(body, ofRoutes.size, ofRoutes.target) ?? [])];
  tell(destinationOf({bytes}, body[1] ?? 0));
}
