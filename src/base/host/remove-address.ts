/** Removes an address of a service without its driver. The guard uses this at its deadline. */

import {spawn, spawnSync} from 'node:child_process';
import {writeFileSync} from 'node:fs';
import type {HeldAddress} from '../common/kill-target.ts';
import {parseAddress, sameAddress, type IpAddress} from '../common/ip-address.ts';
import type {KernelAddress, KernelAddresses} from '../os/parts/sockets.ts';
import {system} from '../os/system.ts';
import {listBytesMax} from '../common/limits.ts';
import {fixedPath} from './fixed-path.ts';
import {switchOf} from '../os/linux/network-files.ts';

const options = {env: {PATH: fixedPath}, timeout: 400, killSignal: 'SIGKILL'} as const;
const usesIfconfig = system.network.listCommand[0] === 'ifconfig';

/** Begins the removal with ip(8) or ifconfig(8), and does not wait. */
function removeByProgram(address: IpAddress): void {
  const {family, text} = address;
  if (usesIfconfig) {
    for (const device of devicesIn(printed('ifconfig', ['-a']), address)) {
      const [program = '', ...words] = system.network.deleteCommand({
        address,
        prefix: 'PREFIX',
        device,
      });
      begin(program, words);
    }
    return;
  }
  try {
    // Otherwise Linux removes the other addresses of a network together with the first one.
    if (family === 4) writeFileSync(switchOf('all'), '1');
  } catch {
    // The address must go all the same, because another node is about to take it.
  }
  begin('ip', ['addr', 'flush', 'to', text]);
}

/** Throws if the program fails. */
function isListedByProgram(address: IpAddress): boolean {
  return usesIfconfig
    ? devicesIn(printed('ifconfig', ['-a']), address).length > 0
    : printed('ip', ['-o', 'addr', 'show', 'to', address.text]).trim() !== '';
}

/** The interfaces that have the address, according to the output of `ifconfig -a`. */
export function devicesIn(text: string, address: IpAddress): readonly string[] {
  const hasIt = (block: string): boolean =>
    [...block.matchAll(/^\s+inet6? ([\da-f.:]+)/gm)].some(([, written = '']) => {
      const found = parseAddress(written);
      return found !== null && sameAddress(found, address);
    });
  const blocks = text.split(/^(?=\S)/m).filter(hasIt);
  return blocks.map((block) => block.slice(0, block.indexOf(':')));
}

function begin(program: string, words: readonly string[]): void {
  spawn(program, words, {...options, stdio: 'ignore'}).on('error', () => undefined);
}

function printed(program: string, words: readonly string[]): string {
  const ended = spawnSync(program, words, {...options, encoding: 'utf8', maxBuffer: listBytesMax});
  if (ended.status !== 0) throw new Error(`${program} cannot list the addresses`);
  return ended.stdout;
}

interface Listing {
  readonly byHex: Map<string, readonly KernelAddress[]>;
  /** The interfaces on which a removal may still take other addresses with it. */
  readonly shared: Set<number>;
}

let netlink: KernelAddresses | null = null;
/** Kept until the calling code yields, so that a thousand removals need only one list. */
let listing: Listing | null = null;

/** Loads what a removal needs, so that it later needs no disk and starts no program. */
export async function prepareRemoval(): Promise<void> {
  netlink ??= await system.network.openAddresses();
  listed();
}

/** Begins the removal, and does not wait. `hasAddress` shows the result. Never throws. */
export function removeAddress(held: HeldAddress): void {
  try {
    const address = parsed(held);
    if (!removeByNetlink(address)) removeByProgram(address);
  } catch {
    // `hasAddress` finds the address, or throws too.
  }
}

/** Also sees an interface that is down or has no carrier. Throws if that can not be found out. */
export function hasAddress(held: HeldAddress): boolean {
  const address = parsed(held);
  return listed()?.byHex.has(hexOf(address)) ?? isListedByProgram(address);
}

/** False if the addresses can not be listed in this way. */
function removeByNetlink(address: IpAddress): boolean {
  const known = listed();
  if (netlink === null || known === null) return false;
  const hex = hexOf(address);
  let isConfirmed = true;
  for (const one of known.byHex.get(hex) ?? []) {
    const leads = address.family === 4 && !one.isSecondary;
    if (leads && known.shared.delete(one.index)) netlink.keepSecondaries(one.index);
    if (!netlink.remove(one)) isConfirmed = false;
  }
  if (isConfirmed) known.byHex.delete(hex);
  else listing = null;
  return true;
}

function listed(): Listing | null {
  if (listing !== null) return listing;
  const all = netlink?.list() ?? null;
  if (all === null) return null;
  const shared = new Set(all.filter((one) => one.isSecondary).map(({index}) => index));
  listing = {byHex: Map.groupBy(all, ({hex}) => hex), shared};
  queueMicrotask(() => (listing = null));
  return listing;
}

function parsed({address}: HeldAddress): IpAddress {
  const found = parseAddress(address);
  if (found === null) throw new Error(`${address} is not an address`);
  return found;
}

function hexOf({bytes}: IpAddress): string {
  return Buffer.from(bytes).toString('hex');
}
