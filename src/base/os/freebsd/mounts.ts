/** Disks and mounts of FreeBSD, from mount(8), fstat(1) and diskinfo(8). */

import {hostIdOf} from '../../common/host-id.ts';
import {targetPrograms} from '../../common/target-programs.ts';
import type {Holder, Mount, Query, Storage} from '../parts/storage.ts';
import {mountd} from './mountd.ts';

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

/** `auto` is UFS, the default of mount(8). */
const types: Readonly<Record<string, string>> = {auto: 'ufs', bind: 'nullfs', nfs4: 'nfs'};

export const storage: Storage = {
  diskKind: 'character',
  mountsImages: false,
  // The NFS client ignores O_DIRECT by default.
  directFlag: null,
  diskIdentity: () => undefined,
  async diskSize(path, _, query) {
    const {stdout} = await query(['diskinfo', path]);
    const [, block, bytes] = /^[^\t]+\t([1-9]\d*)\t(\d+)\t/.exec(stdout) ?? [];
    return bytes === undefined ? undefined : {blockBytes: Number(block), bytes: Number(bytes)};
  },
  mounts,
  async holders(mountPoint, _, query) {
    const {stdout} = await query(['fstat', '-f', '-m', mountPoint]);
    // For a bare folder fstat lists the users of the file system around it.
    const table = await mounts(query);
    if (typeof table === 'string' || !table.some((one) => one.mountPoint === mountPoint)) return [];
    return parseHolders(stdout, mountPoint).filter(({pid}) => pid !== process.pid);
  },
  checkCommand: (fsType, device) =>
    (types[fsType] ?? fsType) === 'ufs' ? ['fsck', '-p', '-t', 'ufs', device] : null,
  // A repair also ends with 0. 1 means that the check was killed or not found (sbin/fsck/fsck.c).
  checkPassed: (_, code) => code === 0,
  mountType: (fsType) => ({
    words: ['-t', types[fsType] ?? fsType],
    options: fsType === 'nfs4' ? ['nfsv4'] : [],
  }),
  mountHelper: () => null,
  mountd,
  keepsUnmounted: false,
  iscsiServers: targetPrograms('freebsd'),
  async hostId(_, query) {
    const text = (await query(['sysctl', '-n', 'kern.hostid'])).stdout.trim();
    if (/^-?\d{1,20}$/.test(text)) return hostIdOf(BigInt(text));
    return {kind: 'unreadable', why: 'sysctl kern.hostid gave no number'};
  },
};

async function mounts(query: Query): Promise<readonly Mount[] | string> {
  const {stdout, fault} = await query(['mount', '-p']);
  return fault === ''
    ? parseMountTable(stdout)
    : `the mount table cannot be read: mount -p: ${fault}`;
}

/**
 * `mount -p` prints lines like those of fstab(5), but escapes no blank. A long name is followed by
 * one blank instead of tabs (putfsent in sbin/mount/mount.c). So a line is read from its end.
 */
export function parseMountTable(text: string): readonly Mount[] {
  return text.split('\n').flatMap((line): readonly Mount[] => {
    const end = /\s(\S+)\s+(\S+)\s+\d+ \d+$/.exec(line);
    const names = line.slice(0, end?.index ?? 0).trimEnd();
    const gap = names.search(/\s\//);
    if (end === null || gap === -1 || /^\s/.test(names)) return [];
    const [source, mountPoint] = [names.slice(0, gap).trimEnd(), names.slice(gap + 1)];
    const [, fsType = '', options = ''] = end;
    const isReadOnly = options.split(',').includes('ro');
    return [{numbers: '', root: '/', mountPoint, fsType, source, isReadOnly}];
  });
}

/**
 * Lists each process once, with the first use that was found. A file without a name, such as a
 * deleted one, has `-` as its mount (lib/libprocstat/libprocstat.c).
 */
export function parseHolders(text: string, mountPoint: string): readonly Holder[] {
  const holders = new Map<number, Holder>();
  for (const line of text.split('\n')) {
    const [, name = '', digits, what = '', at] =
      /^\S+\s+(.+?)\s+(\d+)\s+([a-z]+|\d+)\s+(-|\/.*?)\s+\d+\s+\S{10}\s/.exec(line) ?? [];
    const pid = Number(digits);
    if ((at !== mountPoint && at !== '-') || holders.has(pid)) continue;
    holders.set(pid, {pid, name, how: parts[what] ?? 'file'});
  }
  return [...holders.values()];
}
