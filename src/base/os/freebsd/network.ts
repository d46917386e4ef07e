/** Interfaces and addresses on FreeBSD: ifconfig(8). */

import type {Network} from '../parts/network.ts';
import {parseIfconfig} from './parse-ifconfig.ts';
import {ifconfigNetwork} from '../plain.ts';
import {openIcmp} from '../icmp-socket.ts';

export const network: Network = {
  ...ifconfigNetwork({add: (to) => [to, 'alias'], remove: (text) => [text, '-alias']}),
  parseList: parseIfconfig,
  // sys/sys/socket.h. On BSD an address begins with its length.
  openIcmp: () => openIcmp({closeOnExec: 0x10000000, dontWait: 0x80, addressHead: [16, 2]}),
  // `-W` would count milliseconds here.
  pingCommand: ({family, text}, seconds) => [
    'ping',
    ...(family === 6 ? ['-6'] : []),
    '-n',
    '-q',
    '-c',
    '1',
    '-t',
    String(seconds),
    text,
  ],
};
