/** Interfaces and addresses on illumos and Solaris: ifconfig(8). */

import {parseAddress, prefixOfMask} from '../../common/ip-address.ts';
import type {Interface, InterfaceAddress, Network} from '../parts/network.ts';
import {ifconfigNetwork} from '../plain.ts';

export const network: Network = {
  ...ifconfigNetwork({add: (to) => ['addif', to, 'up'], remove: (text) => ['removeif', text]}),
  parseList,
  pingCommand: ({text}, seconds) => ['ping', '-n', text, String(seconds)],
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
