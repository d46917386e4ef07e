/** Interfaces and addresses on FreeBSD: ifconfig(8). */

import type {Network, Interface, InterfaceAddress} from '../parts/network.ts';
import {ifconfigNetwork} from '../plain.ts';
import {openIcmp} from '../icmp-socket.ts';
import {parseAddress, prefixOfMask} from '../../common/ip-address.ts';

/**
 * Returns the interfaces. Null if any interface can not be parsed, because it might have the
 * address that the caller is looking for.
 */
export function parseIfconfig(text: string): readonly Interface[] | null {
  const blocks: string[][] = [];
  for (const line of text.split('\n')) {
    if (/^\S/.test(line)) blocks.push([line]);
    else if (line.trim() !== '') blocks.at(-1)?.push(line.trim());
  }
  const found = blocks.flatMap((lines) => interfaceOf(lines) ?? []);
  return found.length === 0 || found.length < blocks.length ? null : found;
}

function interfaceOf([head = '', ...lines]: readonly string[]): Interface | null {
  const match = /^([A-Za-z][\w.-]*): flags=[0-9a-f]+<([^>]*)>/.exec(head);
  if (match === null) return null;
  const flags = match[2]!.split(',');
  const status = valueOf(lines, /^status: (.+)$/);
  return {
    name: match[1]!,
    index: null,
    hardware: valueOf(lines, /^ether ([0-9a-f:]+)/),
    broadcast: null,
    isUp: flags.includes('UP'),
    // ifconfig has no single status text for a working link: wired and wireless interfaces use
    // different words. But the status of a broken link always begins with "no carrier", so test for
    // that text.
    hasCarrier: status === null ? carrierOfCarp(lines) : !status.startsWith('no carrier'),
    hasNeighbours: !flags.includes('NOARP') && !flags.includes('LOOPBACK'),
    addresses: lines.flatMap((line) => addressOf(line) ?? []),
  };
}

/** Before FreeBSD 10 `carp0` has no status. Its group is INIT while its parent has no link. */
function carrierOfCarp(lines: readonly string[]): boolean | null {
  const state = valueOf(lines, /^carp: (MASTER|BACKUP|INIT) /);
  return state === null ? null : state !== 'INIT';
}

function valueOf(lines: readonly string[], pattern: RegExp): string | null {
  for (const line of lines) {
    const match = pattern.exec(line);
    if (match !== null) return match[1]!;
  }
  return null;
}

function addressOf(line: string): InterfaceAddress | null {
  const ipv4 = /^inet ([0-9.]+) (?:--> [0-9.]+ )?netmask (0x[0-9a-f]{8})/.exec(line);
  const ipv6 = /^inet6 ([0-9a-f:.]+)(?:%\S+)? prefixlen (\d+)/.exec(line);
  const [, text, mask] = ipv4 ?? ipv6 ?? [];
  const address = text === undefined ? null : parseAddress(text);
  if (address === null || mask === undefined) return null;
  // An IPv4 line has a hexadecimal mask. An IPv6 line has the length of the prefix.
  const prefix = prefixOfMask(mask, address.family);
  if (prefix === null) return null;
  const words = line.split(' ');
  const isDuplicate = words.includes('duplicated');
  const state = isDuplicate ? 'duplicate' : words.includes('tentative') ? 'tentative' : 'ok';
  return {address, prefix, state, secondary: false};
}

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
