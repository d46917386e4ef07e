/** What decides on Linux whether a packet for an address of this host reaches a server. */

import {execFile} from 'node:child_process';
import {readdir, readlink} from 'node:fs/promises';
import {promisify} from 'node:util';
import {listBytesMax} from '../../common/limits.ts';
import type {BoundSocket} from '../parts/connections.ts';
import {namesIn, textOf} from './file-text.ts';

const listMsMax = 10_000;
const descriptorsMax = 16_384;
const mappedPrefix = /^0{20}ffff(?=.{8}$)/;

/** See `Connections.udpSockets`. The kernel may lack the module for sock_diag(7) with UDP. */
export async function udpSockets(): Promise<readonly BoundSocket[] | null> {
  const [four, six] = await Promise.all([textOf('/proc/net/udp'), textOf('/proc/net/udp6')]);
  if (four === null) return null;
  return `${four}\n${six ?? ''}`.split('\n').flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const [words = '', port = ''] = fields[1]?.split(':') ?? [];
    // A socket with a fixed peer is in the state 01.
    if (fields[3] !== '07') return [];
    const address = Buffer.from(words, 'hex').swap32().toString('hex').replace(mappedPrefix, '');
    return [{address, port: Number.parseInt(port, 16), id: Number(fields[9]), isIpv6Only: false}];
  });
}

/** See `Connections.socketsOf`. */
export async function socketsOf(pids: readonly number[]): Promise<ReadonlySet<number> | null> {
  const inodes = new Set<number>();
  let count = 0;
  try {
    const own = await readlink('/proc/self/ns/net');
    for (const pid of pids) {
      if ((await readlink(`/proc/${pid}/ns/net`).catch(unlessGone(own))) !== own) return null;
      const descriptors = await readdir(`/proc/${pid}/fd`).catch(unlessGone([]));
      count += descriptors.length;
      if (count > descriptorsMax) return null;
      for (const inode of await inodesOf(pid, descriptors)) inodes.add(inode);
    }
    return inodes;
  } catch {
    return null;
  }
}

/** See `Connections.socketsOfPrograms`. */
export async function socketsOfPrograms(names: RegExp): Promise<ReadonlySet<number> | null> {
  const namespaceOf = (pid: string) => readlink(`/proc/${pid}/ns/net`).catch(() => null);
  const own = await namespaceOf('self');
  const pids: number[] = [];
  for (const pid of (await namesIn('/proc')).filter((name) => /^\d+$/.test(name))) {
    const isNamed = names.test((await textOf(`/proc/${pid}/comm`)) ?? '');
    if (isNamed && ((await namespaceOf(pid)) ?? own) === own) pids.push(Number(pid));
  }
  return socketsOf(pids);
}

/** Reads the descriptors one by one, so that other work gets its turn in the thread pool. */
async function inodesOf(pid: number, descriptors: readonly string[]): Promise<readonly number[]> {
  const inodes: number[] = [];
  for (const fd of descriptors) {
    const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(unlessGone(''));
    if (target.startsWith('socket:[')) inodes.push(Number(target.slice(8, -1)));
  }
  return inodes;
}

/** An error handler that returns `value` if a file or program does not exist, and else throws. */
function unlessGone<Value>(value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return value;
    throw error;
  };
}

const routingSwitches = ['/proc/sys/net/ipv4/ip_forward', '/proc/sys/net/ipv6/conf/all/forwarding'];
/** Files whose content shows that the kernel balances, or translates with legacy tables. */
const signs: readonly (readonly [string, RegExp])[] = [
  ['/proc/net/ip_vs', /^(?:TCP|UDP|SCTP|FWM) /m],
  ['/proc/net/ip_tables_names', /^(?:nat|mangle)$/m],
  ['/proc/net/ip6_tables_names', /^(?:nat|mangle)$/m],
];
/** A host may have rules of nftables without the program `nft`. */
const ruleListers = [['nft', '--terse', 'list', 'ruleset'], ['iptables-save'], ['ip6tables-save']];
const divertingRule = /\b(?:dnat|redirect|tproxy|netmap|fwd|queue|nfqueue)\b/i;

/** See `Connections.mayForward`. */
export async function mayForward(path: string): Promise<boolean> {
  for (const [file, sign] of signs) if (sign.test((await textOf(file)) ?? '')) return true;
  const limits = {timeout: listMsMax, killSignal: 'SIGKILL', maxBuffer: listBytesMax} as const;
  let hasListing = false;
  try {
    for (const [program, ...words] of ruleListers) {
      const listing = promisify(execFile)(program!, words, {env: {PATH: path}, ...limits});
      const {stdout} = await listing.catch(unlessGone({stdout: null}));
      if (stdout === null) continue;
      hasListing = true;
      // Firewalls name the ICMP message "redirect", which diverts nothing.
      if (divertingRule.test(stdout.replaceAll(/^.*\bicmp(?:v6)?[ -]type\b.*$/gm, ''))) return true;
    }
    if (hasListing) return false;
    // Routing diverts nothing by itself, but a host that routes is likely to have such rules.
    return (await Promise.all(routingSwitches.map(textOf))).some((text) => (text ?? '0') !== '0');
  } catch {
    return true;
  }
}
