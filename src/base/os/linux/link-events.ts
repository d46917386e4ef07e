/** Hears of changes of links and addresses through rtnetlink(7), without a program. */

import type {Hint} from '../../common/hint.ts';
import {loadSocketCalls} from '../libc-socket.ts';
import {openRouteSocket} from './address-netlink.ts';
import {addressIn, linkIn, masterIn, messagesIn} from './netlink-messages.ts';
import {partBytes, sizes, types, words} from './netlink-messages.ts';
import {dontWait} from './sockets.ts';

/** struct sockaddr_nl with the groups of links, of IPv4 addresses and of IPv6 addresses. */
const groups = [16, 0, 0x1 | 0x10 | 0x100];
/** SOL_NETLINK and NETLINK_NO_ENOBUFS: events that do not fit are dropped without an error. */
const [solNetlink, noOverflowError] = [270, 5];
/** So many reads are made in one turn of the event loop. */
const readsMax = 64;

export async function listenToLinks(
  tell: (hint: Hint) => void,
  over: () => void,
): Promise<(() => void) | null> {
  const calls = await loadSocketCalls();
  const fd = calls === null ? -1 : openRouteSocket(calls);
  if (calls === null || fd < 0) return null;
  calls.setsockopt(fd, solNetlink, noOverflowError, words(1), 4);
  const part = Buffer.alloc(partBytes);
  const read = (): void => {
    for (let reads = 0; reads < readsMax; reads += 1) {
      const count = calls.recv(fd, part, partBytes, dontWait);
      if (count <= 0) return;
      for (const message of messagesIn(part.subarray(0, count))) {
        const said = wordsOf(message, (index) => calls.nameOf(index));
        if (said !== null) tell({source: 'ip', words: said});
      }
    }
  };
  const address = words(...groups);
  const isBound = calls.bind(fd, address, address.length) === 0;
  const stop = isBound ? calls.watch(fd, (isBroken) => (isBroken ? fail() : read())) : null;
  const close = (): void => {
    stop?.();
    calls.close(fd);
  };
  const fail = (): void => {
    close();
    over();
  };
  if (stop !== null) return close;
  close();
  return null;
}

/** The same words as `hintOfIp` has. */
function wordsOf(message: Buffer, nameOf: (index: number) => string | null): string[] | null {
  const type = message.readUInt16LE(4);
  const body = message.subarray(sizes.header);
  if (type === types.link || type === types.deleteLink) {
    const link = linkIn(body);
    const isUp = type === types.link && link?.hasCarrier === true;
    const index = masterIn(body);
    const master = index === null ? null : nameOf(index);
    if (link === null) return null;
    return ['LINK', link.name, isUp ? 'UP' : 'DOWN', ...(master === null ? [] : [master])];
  }
  if (type !== types.address && type !== types.deleteAddress) return null;
  const [held, name] = [addressIn(body), nameOf(body.readUInt32LE(4))];
  return held === null || name === null ? null : ['ADDRESS', name, held.address.text];
}
