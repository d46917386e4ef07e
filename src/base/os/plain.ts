/** What FreeBSD and illumos have in common. Each adds its own parts to these. */

import type {Machine, Reset} from './parts/machine.ts';
import type {Network} from './parts/network.ts';
import {lockBySocket} from './parts/socket-lock.ts';
import type {OperatingSystem} from './port.ts';

const nothing = (): Promise<null> => Promise.resolve(null);

export const plainSystem = {
  arrayDisks: null,
  cgroups: null,
  listedWriters: () => Promise.resolve({users: [], groups: []}),
} satisfies Partial<OperatingSystem>;

export const plainMachine = {
  lock: lockBySocket,
  swapFree: () => 1,
  terminalName: () => null,
  shutdownLimits: [],
} satisfies Partial<Machine>;

export const plainReset = {fault: () => null, openTimer: nothing} satisfies Partial<Reset>;

/** The words of ifconfig(8) after the interface and the family. */
interface IfconfigWords {
  add(network: string): readonly string[];
  remove(address: string): readonly string[];
}

const families = {4: 'inet', 6: 'inet6'} as const;

export function ifconfigNetwork(words: IfconfigWords): Omit<Network, 'parseList' | 'pingCommand'> {
  const on = (device: string, family: 4 | 6): string[] => ['ifconfig', device, families[family]];
  return {
    listCommand: ['ifconfig', '-a'],
    addCommand: ({address: {family, text}, prefix, device}) => [
      ...on(device, family),
      ...words.add(`${text}/${prefix}`),
    ],
    deleteCommand: ({address: {family, text}, device}) => [
      ...on(device, family),
      ...words.remove(text),
    ],
    holds: null,
    announcesItself: true,
    files: null,
    packets: null,
    connections: null,
    openIcmp: nothing,
    openIcmp6: nothing,
    openAddresses: nothing,
    addressTable: nothing,
  };
}
