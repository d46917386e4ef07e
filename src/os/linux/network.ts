/** Interfaces and addresses on Linux: ip(8), /sys and /proc. */

import {readFile} from 'node:fs/promises';
import type {Network} from '../parts/network.ts';
import {Carrier} from './carrier.ts';
import {parseIpJson} from './parse-ip-json.ts';
import {Uplink} from './uplink.ts';

/** The longest prefix with which an IPv4 network has a broadcast address (RFC 3021). */
const broadcastPrefixMax = 30;

export const network: Network = {
  listCommand: ['ip', '-j', 'addr', 'show'],
  parseList: parseIpJson,
  addCommand: ({address, prefix, device, label}) => {
    const isWide = prefix === 'PREFIX' || prefix <= broadcastPrefixMax;
    const broadcast = address.family === 4 && isWide ? ['brd', '+'] : [];
    const labels = address.family === 4 && label !== null ? ['label', label] : [];
    return [
      'ip',
      'addr',
      'add',
      `${address.text}/${prefix}`,
      ...broadcast,
      'dev',
      device,
      ...labels,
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
  announcesItself: false,
  files: {names, carrier: () => new Carrier(), uplink: (device) => new Uplink(device)},
};

/** /sys/class/net is not used, because it may show another namespace. */
async function names(): Promise<readonly string[] | null> {
  const text = await readFile('/proc/self/net/dev', 'utf8').catch(() => null);
  return text === null ? null : [...text.matchAll(/^\s*([^\s:]+):/gm)].map((match) => match[1]!);
}
