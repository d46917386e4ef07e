/** Interfaces and addresses on FreeBSD: ifconfig(8). */

import type {Network} from '../parts/network.ts';
import {parseIfconfig} from './parse-ifconfig.ts';

const words = {4: 'inet', 6: 'inet6'} as const;

export const network: Network = {
  listCommand: ['ifconfig', '-a'],
  parseList: parseIfconfig,
  addCommand: ({address: {family, text}, prefix, device}) => [
    'ifconfig',
    device,
    words[family],
    `${text}/${prefix}`,
    'alias',
  ],
  deleteCommand: ({address: {family, text}, device}) => [
    'ifconfig',
    device,
    words[family],
    text,
    '-alias',
  ],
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
  announcesItself: true,
  files: null,
};
