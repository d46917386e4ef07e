/**
 * Reads mounts and open files on FreeBSD, where /proc does not show them. This parses the output of
 * mount(8) and fstat(1).
 */

import {listBytesMax} from '../../kernel/limits.ts';
import {run} from '../host/run.ts';
import type {Holder} from './holder.ts';
import type {Mount} from './mount-table.ts';

/**
 * Time limit for mount(8) and fstat(1), ms. Usually they answer at once, unless a file system
 * hangs.
 */
const askMs = 5_000;
/**
 * Maps the special values in the FD column of fstat(1) to the kind of use. For example, `wd` means
 * that the process has its working directory on the file system.
 */
const parts: Readonly<Record<string, string>> = {
  wd: 'folder',
  root: 'root',
  jail: 'root',
  text: 'program',
  mmap: 'mapped file',
};

export async function freebsdMounts(): Promise<readonly Mount[] | string> {
  const asked = {argv: ['mount', '-p'], deadlineMs: askMs, outputBytesMax: listBytesMax};
  const {kind, code, stdout, fault} = await run(asked);
  if (kind === 'exited' && code === 0) return parseMountTable(stdout);
  return `the mount table can not be read: mount -p: ${fault || `exit code ${code}`}`;
}

export async function freebsdHolders(mountPoint: string): Promise<readonly Holder[]> {
  const {stdout} = await run({argv: ['fstat', '-f', mountPoint], deadlineMs: askMs});
  return parseHolders(stdout).filter(({pid}) => pid !== process.pid);
}

/**
 * `mount -p` prints lines in the format of fstab(5). The two numbers at the end of each line are
 * ignored.
 */
export function parseMountTable(text: string): readonly Mount[] {
  return text.split('\n').flatMap((line): readonly Mount[] => {
    const [source, mountPoint, fsType, options] = line.trim().split(/\s+/);
    if (source === undefined || mountPoint === undefined) return [];
    if (fsType === undefined || options === undefined) return [];
    const isReadOnly = options.split(',').includes('ro');
    return [{numbers: '', root: '/', mountPoint, fsType, source, isReadOnly}];
  });
}

/** Lists each process once, with the first use that was found. */
export function parseHolders(text: string): readonly Holder[] {
  const holders = new Map<number, Holder>();
  for (const line of text.split('\n')) {
    const [, name = '', digits, what = ''] = /^\S+\s+(.+?)\s+(\d+)\s+([a-z]+|\d+)/.exec(line) ?? [];
    const pid = Number(digits);
    if (digits === undefined || holders.has(pid)) continue;
    holders.set(pid, {pid, name, how: parts[what] ?? 'file'});
  }
  return [...holders.values()];
}
