/** Interfaces and addresses on Linux: ip(8), /sys and /proc. */

import {readFile} from 'node:fs/promises';
import type {Network} from '../parts/network.ts';
import {carrierOf} from './carrier.ts';
import {holds} from './holds.ts';
import {parseIpJson} from './parse-ip-json.ts';
import {uplinkOf} from './uplink.ts';
import {openIcmp} from '../icmp-socket.ts';
import {openAddressNetlink} from './address-netlink.ts';
import {addressTable} from './address-table.ts';
import {addressRemover} from './address-removers.ts';
import {openArp, openIcmpv6, openIpv4Tap} from './link-socket.ts';
import {broadcastPrefixMax} from './netlink-messages.ts';
import {openIcmp6} from './icmp6-socket.ts';
import {openSender} from './link-sender.ts';
import {connections} from './connections.ts';
import {icmpDialect} from './sockets.ts';

export const network: Network = {
  listCommand: ['ip', '-j', 'addr', 'show'],
  parseList: parseIpJson,
  addCommand: ({address, prefix, device, label, isCovered, isAlone}) => {
    const isWide = prefix === 'PREFIX' || prefix <= broadcastPrefixMax;
    const broadcast = address.family === 4 && isWide ? ['brd', '+'] : [];
    const labels = address.family === 4 && label !== null ? ['label', label] : [];
    // The host prefers every other address to one that is not preferred, for its own connections.
    const ipv6 = ['preferred_lft', '0', ...(isAlone === true ? ['nodad'] : [])];
    const ipv4 = isCovered === true ? ['noprefixroute'] : [];
    return [
      'ip',
      'addr',
      'add',
      `${address.text}/${prefix}`,
      ...broadcast,
      'dev',
      device,
      ...labels,
      ...(address.family === 6 ? ipv6 : ipv4),
    ];
  },
  deleteCommand: ({address, prefix, device}) => [
    'ip',
    'addr',
    'del',
    `${address.text}/${prefix}`,
    'dev',
    device,
  ],
  pingCommand: ({family, text}, seconds) => [
    'ping',
    ...(family === 6 ? ['-6'] : []),
    '-n',
    '-q',
    '-c',
    '1',
    '-w',
    String(seconds),
    text,
  ],
  holds,
  announcesItself: false,
  files: {
    names,
    carrier: carrierOf,
    uplink: uplinkOf,
    neighbours: () => readFile('/proc/net/arp', 'utf8').catch(() => ''),
    boundUdpPorts,
    addressRemover,
    guestAddresses: async () => (await import('./guest-addresses.ts')).guestAddresses(),
  },
  connections,
  packets: {openArp, openIcmpv6, openIpv4Tap, openSender},
  openIcmp: () => openIcmp(icmpDialect),
  openIcmp6,
  openAddresses: openAddressNetlink,
  addressTable,
};

/** /sys/class/net is not used, because it may show another namespace. */
async function names(): Promise<readonly string[] | null> {
  const text = await readFile('/proc/self/net/dev', 'utf8').catch(() => null);
  return text === null ? null : [...text.matchAll(/^\s*([^\s:]+):/gm)].map((match) => match[1]!);
}

async function boundUdpPorts(): Promise<readonly number[]> {
  const texts = await Promise.all(
    ['udp', 'udp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  const lines = texts.join('\n').matchAll(/^\s*\d+: [0-9A-F]+:([0-9A-F]{4}) /gm);
  return [...lines].map(([, port = '0']) => Number.parseInt(port, 16));
}
