/** Interfaces and addresses on illumos and Solaris: ifconfig(8). */

import {parseAddress, prefixOfMask} from '../../kernel/ip-address.ts';
import type {Interface, InterfaceAddress, Network} from '../parts/network.ts';

const words = {4: 'inet', 6: 'inet6'} as const;

export const network: Network = {
  listCommand: ['ifconfig', '-a'],
  parseList,
  addCommand: ({address: {family, text}, prefix, device}) => [
    'ifconfig',
    device,
    words[family],
    'addif',
    `${text}/${prefix}`,
    'up',
  ],
  deleteCommand: ({address: {family, text}, device}) => [
    'ifconfig',
    device,
    words[family],
    'removeif',
    text,
  ],
  pingCommand: ({text}, seconds) => ['ping', '-n', text, String(seconds)],
  announcesItself: true,
  files: null,
};

/** Each address has its own block, such as `net0:1`. The flag RUNNING follows the link. */
function parseList(text: string): readonly Interface[] | null {
  const found = new Map<string, Interface>();
  for (const block of text.split(/^(?=\S)/m)) {
    const [, name, list = ''] = /^([\w.]+)(?::\d+)?: flags=[\da-f]+<([^>]*)>/.exec(block) ?? [];
    const flags = list.split(',');
    const own = addressIn(block, flags);
    if (name === undefined || own === null) return null;
    const before = found.get(name);
    found.set(name, {
      name,
      index: null,
      hardware: null,
      broadcast: null,
      isUp: before?.isUp === true || flags.includes('UP'),
      hasCarrier: before?.hasCarrier === true || flags.includes('RUNNING'),
      hasNeighbours: !flags.includes('NOARP') && !flags.includes('LOOPBACK'),
      addresses: [...(before?.addresses ?? []), own],
    });
  }
  return [...found.values()];
}

function addressIn(block: string, flags: readonly string[]): InterfaceAddress | null {
  const [, text = '', mask = ''] =
    /^\s+inet ([\d.]+) .*netmask ([\da-f]+)/m.exec(block) ??
    /^\s+inet6 ([\da-f:.]+)\/(\d+)/m.exec(block) ??
    [];
  const address = parseAddress(text);
  if (address === null) return null;
  const isLength = address.family === 6 || mask === '0';
  const prefix = isLength ? Number(mask) : prefixOfMask(`0x${mask}`, 4);
  const state = flags.includes('DUPLICATE')
    ? 'duplicate'
    : flags.includes('UP')
      ? 'ok'
      : 'tentative';
  return prefix === null ? null : {address, prefix, state, secondary: false};
}
