/**
 * Finds out which addresses this node has: from the table that the kernel keeps up to date, or else
 * from `ip` or `ifconfig`. Without the table two sources save a program: Node.js lists the
 * addresses of interfaces that are up and have carrier, and /proc has those of IPv6.
 */

import {readFile} from 'node:fs/promises';
import {networkInterfaces} from 'node:os';
import {
  parseAddress,
  sameAddress,
  sameNetwork,
  type IpAddress,
} from '../../../base/common/ip-address.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {sentence, succeeded} from '../outcome.ts';
import {run} from '../../../base/host/run.ts';
import {sharedRead} from '../shared-read.ts';
import {findAddress, type Held, type Interface} from './interfaces.ts';
import {system} from '../../../base/os/system.ts';
import type {AddressTable} from '../../../base/os/parts/sockets.ts';
import {netFile} from '../../../base/os/linux/network-files.ts';

/** A list of interfaces, or an error message that says why it could not be read. */
export type InterfacesRead = readonly Interface[] | string;

/** Time limit for listing the interfaces, ms. A thousand addresses take 20 ms. */
const listMs = 5_000;

export const {listCommand} = system.network;

export const addressTable = (): Promise<AddressTable | null> => system.network.addressTable();

/** Lists all interfaces. */
export const readInterfaces = sharedRead(async (): Promise<InterfacesRead> => {
  const listed = (await addressTable())?.interfaces() ?? null;
  if (listed !== null) return listed;
  const [program = ''] = listCommand;
  const asked = {argv: listCommand, deadlineMs: listMs, outputBytesMax: listBytesMax};
  const result = await run(asked);
  if (!succeeded(result)) return sentence(program, {...result, limitMs: listMs});
  return (
    system.network.parseList(result.stdout) ??
    `${listCommand.join(' ')}: its output cannot be parsed`
  );
});

/** Where the address is now. Null if this node does not have it, a message if that is unknown. */
export async function lookUp(address: IpAddress): Promise<Held | null | string> {
  const found = (await addressTable())?.find(address);
  if (found !== undefined) return found;
  const interfaces = await readInterfaces();
  return typeof interfaces === 'string' ? interfaces : findAddress(interfaces, address);
}

export interface Glimpse {
  readonly device: string;
  readonly prefix: number | null;
  /**
   * True if this address is the primary address of its subnet on the interface, and the subnet has
   * secondary addresses. Linux may remove the secondary addresses together with the primary one.
   */
  readonly leads: boolean;
}

/**
 * Returns the interface on which Node.js lists the address. Null if this node does not have the
 * address, or if the interface has no carrier.
 */
export function glimpse(address: IpAddress): Glimpse | null {
  const all = Object.entries(networkInterfaces()).flatMap(([label, infos = []]) =>
    // Node.js lists a label such as `eth0:1` as a separate interface.
    infos.map((info) => ({device: label.split(':')[0] ?? '', info})),
  );
  const at = all.findIndex(({info}) => {
    if (address.family === 4) return info.address === address.text;
    const found = parseAddress(info.address);
    return found !== null && sameAddress(found, address);
  });
  const seen = all[at];
  if (seen === undefined) return null;
  const {device, info} = seen;
  const prefix = Number(info.cidr?.split('/')[1]) || null;
  const isBeside = (one: (typeof all)[number]): boolean => {
    if (one.device !== device || one.info.netmask !== info.netmask) return false;
    const other = parseAddress(one.info.address);
    return other !== null && sameNetwork(other, address, prefix ?? 0);
  };
  const leads = !all.slice(0, at).some(isBeside) && all.slice(at + 1).some(isBeside);
  return {device, prefix, leads};
}

export interface Ipv6Line {
  readonly address: IpAddress;
  readonly device: string;
  readonly prefix: number;
  readonly state: 'ok' | 'tentative' | 'duplicate';
}

/** IFA_F_DADFAILED and IFA_F_TENTATIVE of linux/if_addr.h. */
const duplicateFlag = 0x08;
const tentativeFlag = 0x40;

/**
 * Parses /proc/net/if_inet6. Each line has the address, interface index, prefix length, scope and
 * flags in hexadecimal, followed by the interface name.
 */
export function parseIfInet6(text: string): readonly Ipv6Line[] {
  const lines: Ipv6Line[] = [];
  for (const line of text.split('\n')) {
    const [hex = '', , prefixHex = '', , flagsHex = '', device = ''] = line.trim().split(/\s+/);
    const address = parseAddress(hex.match(/.{4}/g)?.join(':') ?? '');
    const flags = Number.parseInt(flagsHex, 16);
    if (address === null || device === '' || Number.isNaN(flags)) continue;
    const isTentative = (flags & tentativeFlag) !== 0;
    const state = (flags & duplicateFlag) !== 0 ? 'duplicate' : isTentative ? 'tentative' : 'ok';
    lines.push({address, device, prefix: Number.parseInt(prefixHex, 16), state});
  }
  return lines;
}

/**
 * The state of an IPv6 address. Null if this node does not have the address. Undefined if the
 * system does not report the state.
 */
export async function ipv6State(address: IpAddress): Promise<Ipv6Line | null | undefined> {
  if (system.network.files === null || (await addressTable()) !== null) {
    const found = await lookUp(address);
    return typeof found === 'string' ? undefined : found && lineOf(found);
  }
  try {
    const text = await readFile(netFile('self', 'if_inet6'), 'utf8');
    return parseIfInet6(text).find((line) => sameAddress(line.address, address)) ?? null;
  } catch {
    return undefined; // This kernel has no IPv6.
  }
}

function lineOf({at, held: {address, prefix, state}}: Held): Ipv6Line {
  return {address, device: at.name, prefix, state};
}
