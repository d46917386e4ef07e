/**
 * Refuses new TCP connections to the listening sockets of some processes, with nftables.
 *
 * The table has the flag `owner` (Linux 5.12), so the kernel deletes it when the `nft` that created
 * it exits. That `nft` reads from a pipe of this process, and exits when the pipe closes. The rules
 * therefore cannot outlive this process, even if it is killed.
 */

import {execFile, spawn} from 'node:child_process';
import {readdirSync, readlinkSync} from 'node:fs';
import {promisify} from 'node:util';
import {parseAddress} from '../../common/ip-address.ts';
import {listBytesMax} from '../../common/limits.ts';
import {readOr} from './file-text.ts';

const listMsMax = 10_000;
/** After the usual firewalls, so that a port which they hide stays hidden. */
const priority = 200;

interface Listener {
  readonly inode: string;
  readonly port: number;
  /** The conditions of nftables that select the packets for this socket, apart from the port. */
  readonly match: string;
  /** Of several sockets on one port, the kernel chooses the one with the highest rank. */
  readonly rank: number;
}

/** See `Connections.refuse`. A container has its own network namespace, and gets its own table. */
export async function refuse(pids: readonly number[], path: string): Promise<void> {
  const own = namespaceOf('self');
  // Without HOME, nft would write the commands to the history in root's home directory.
  const env = {PATH: path, HOME: '/dev/null'};
  const spaces = [...Map.groupBy(pids, namespaceOf)].filter(([space]) => space !== '');
  const refusals = spaces.map(async ([space, members]) => {
    const enter = space === own ? [] : ['nsenter', `--net=/proc/${members[0]}/ns/net`];
    const [lister, ...listing] = [...enter, 'ss', '-Hltne'];
    const limits = {timeout: listMsMax, killSignal: 'SIGKILL', maxBuffer: listBytesMax} as const;
    const {stdout} = await promisify(execFile)(lister, listing, {env, ...limits});
    const rules = rulesOf(stdout, new Set(members.flatMap(socketsOf)));
    if (rules.length === 0) return;
    const [program, ...words] = [...enter, 'nft', '--interactive'];
    const nft = spawn(program, words, {env, stdio: ['pipe', 'ignore', 'ignore']});
    for (const one of [nft, nft.stdin]) one.on('error', () => undefined);
    nft.stdin.write(transactionOf(rules));
  });
  await Promise.allSettled(refusals);
}

/** One line is one transaction, so no rule is added if the kernel does not know the flag. */
function transactionOf(rules: readonly string[]): string {
  const table = `inet ha_suspended_${process.pid}`;
  const commands = [
    `create table ${table} {flags owner;}`,
    `add chain ${table} clients {type filter hook input priority ${priority};}`,
    `add rule ${table} clients tcp flags & (syn | ack) != syn accept`,
    ...rules.map((rule) => `add rule ${table} clients ${rule}`),
  ];
  return `${commands.join('; ')}\n`;
}

/**
 * Returns the rules for the sockets with these inodes, given the output of `ss -Hltne`. They are in
 * the kernel's order of preference, and pass what is meant for another program on the same port.
 */
function rulesOf(listing: string, inodes: ReadonlySet<string>): readonly string[] {
  const all = listing.split('\n').flatMap((line) => listenerOf(line) ?? []);
  const ports = new Set(all.filter(({inode}) => inodes.has(inode)).map(({port}) => port));
  const rules = all
    .filter(({port}) => ports.has(port))
    .map((one) => ({...one, isOwn: inodes.has(one.inode)}))
    .toSorted((one, other) => other.rank - one.rank || Number(one.isOwn) - Number(other.isOwn))
    .map(({match, port, isOwn}) => {
      return `${match} tcp dport ${port} ${isOwn ? 'reject with tcp reset' : 'accept'}`;
    });
  return [...new Set(rules)];
}

/** For example `LISTEN 0 511 [fe80::1]%eth0:80 [::]:* ino:4711`. `*` means both families. */
function listenerOf(line: string): Listener | null {
  const found = /^LISTEN +\d+ +\d+ +\[?([^\s%\]]+)\]?(?:%([^\s"]+))?:(\d+) .*\bino:(\d+)/.exec(
    line,
  );
  if (found === null) return null;
  const [, written = '', device, port, inode = ''] = found;
  const text = written.replace(/^::ffff:(?=.*\.)/, '');
  const wildcard = {'*': '', '0.0.0.0': 'meta nfproto ipv4', '::': 'meta nfproto ipv6'}[text];
  const family = parseAddress(text)?.family;
  if (wildcard === undefined && family === undefined) return null;
  const address = wildcard ?? `${family === 4 ? 'ip' : 'ip6'} daddr ${text}`;
  return {
    inode,
    port: Number(port),
    match: device === undefined ? address : `iifname "${device}" ${address}`,
    rank:
      (wildcard === undefined ? 4 : 0) + (device === undefined ? 0 : 2) + (text === '*' ? 0 : 1),
  };
}

/** Empty if the process is gone. */
function namespaceOf(pid: number | 'self'): string {
  return readOr(() => readlinkSync(`/proc/${pid}/ns/net`));
}

/** The inodes of the sockets that a process has open. */
function socketsOf(pid: number): readonly string[] {
  const descriptors = readOr(() => readdirSync(`/proc/${pid}/fd`).join(' ')).split(' ');
  return descriptors.flatMap((fd) => {
    const target = readOr(() => readlinkSync(`/proc/${pid}/fd/${fd}`));
    return /^socket:\[(\d+)\]$/.exec(target)?.[1] ?? [];
  });
}
