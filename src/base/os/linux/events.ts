/** The events of links, addresses and disks. */

import type {Hint} from '../../common/hint.ts';
import type {EventSource} from '../parts/events.ts';
import {loadSocketCalls} from '../libc-socket.ts';
import {openRouteSocket} from './address-netlink.ts';
import {
  addressIn,
  linkIn,
  masterIn,
  messagesIn,
  partBytes,
  sizes,
  types,
  words,
} from './netlink-messages.ts';
import {dontWait} from './sockets.ts';

/** struct sockaddr_nl with the groups of links, of IPv4 addresses and of IPv6 addresses. */
const groups = [16, 0, 0x1 | 0x10 | 0x100];
/** SOL_NETLINK and NETLINK_NO_ENOBUFS: events that do not fit are dropped without an error. */
const [solNetlink, noOverflowError] = [270, 5];
/** So many reads are made in one turn of the event loop. */
const readsMax = 64;

/** Hears of changes of links and addresses through rtnetlink(7), without a program. */
async function listenToLinks(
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

export const events: readonly EventSource[] = [
  {argv: ['ip', '-o', 'monitor', 'link', 'address'], hintOf: hintOfIp, listen: listenToLinks},
  {argv: ['udevadm', 'monitor', '--kernel', '--subsystem-match=block/disk'], hintOf: hintOfUdev},
];

/**
 * Parses a line from `ip -o monitor link address`: `Deleted 3: eth0    inet 192.0.2.9/32 scope
 * ...`.
 */
export function hintOfIp(line: string): Hint | null {
  const address = /^(?:Deleted )?\d+: (\S+)\s+inet6? ([0-9a-f.:]+)/.exec(line);
  if (address !== null) return {source: 'ip', words: ['ADDRESS', address[1]!, address[2]!]};
  const link = /^(?:Deleted )?\d+: ([^:@\s]+)(?:@\S+)?: <([^>]*)>/.exec(line);
  if (link === null) return null;
  const hasCarrier = link[2]!.split(',').includes('LOWER_UP') && !line.startsWith('Deleted');
  // A port also names its bridge or bond.
  const master = / master (\S+)/.exec(line)?.slice(1) ?? [];
  return {source: 'ip', words: ['LINK', link[1]!, hasCarrier ? 'UP' : 'DOWN', ...master]};
}

/**
 * Parses a line from `udevadm monitor`: `KERNEL[17163.6] remove /devices/pci0000:00/.../sdb
 * (block)`. A new disk below /devices/virtual is ignored, because usually the start of a service
 * has created it. Examples are loop devices and volumes.
 */
export function hintOfUdev(line: string): Hint | null {
  const [, what = '', path = ''] =
    /^KERNEL\[[\d.]+\] (add|remove)\s+(\/\S+) \(block\)$/.exec(line) ?? [];
  const disk = path.slice(path.lastIndexOf('/') + 1);
  const isOurs = what === 'add' && path.startsWith('/devices/virtual/');
  return disk === '' || isOurs ? null : {source: 'udev', words: [what, disk]};
}
