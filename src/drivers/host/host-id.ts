/** Reads the host id of this host, as ZFS uses it. */

import {readFile} from 'node:fs/promises';
import {endianness} from 'node:os';
import {hostIdOf, type HostId} from '../../kernel/host-id.ts';
import {run} from './run.ts';
import {textOf} from './text-of.ts';

const idBytes = 4;
const askMs = 5_000;

/** Returns the host id. Tests set `root`, a prefix for the Linux paths. */
export function hostIdHere(root = '', platform: string = process.platform): Promise<HostId> {
  return platform === 'freebsd' ? hostIdOfSysctl() : hostIdOfLinux(root);
}

/**
 * Reads the host id as ZFS does: from the module parameter `spl_hostid` if it is set, otherwise
 * from /etc/hostid. The program `hostid` is not used, because it invents an id if there is none.
 */
async function hostIdOfLinux(root: string): Promise<HostId> {
  const parameters = `${root}/sys/module/spl/parameters`;
  const given = Number((await textOf(`${parameters}/spl_hostid`)) ?? '0');
  if (Number.isSafeInteger(given) && given !== 0) return hostIdOf(given);
  const path = (await textOf(`${parameters}/spl_hostid_path`)) ?? '/etc/hostid';
  try {
    const bytes = await readFile(`${root}${path}`);
    if (bytes.length < idBytes) return {kind: 'none'};
    return hostIdOf(endianness() === 'LE' ? bytes.readUInt32LE() : bytes.readUInt32BE());
  } catch (error) {
    const {code = 'no answer'} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? {kind: 'none'} : {kind: 'unreadable', why: `${path}: ${code}`};
  }
}

async function hostIdOfSysctl(): Promise<HostId> {
  const result = await run({argv: ['sysctl', '-n', 'kern.hostid'], deadlineMs: askMs});
  const text = result.stdout.trim();
  if (/^-?\d{1,20}$/.test(text)) return hostIdOf(BigInt(text));
  return {kind: 'unreadable', why: 'sysctl kern.hostid gave no number'};
}
