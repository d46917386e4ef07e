/** Disks and mounts of Linux. */

import {readFile, readlink} from 'node:fs/promises';
import {constants} from 'node:fs';
import {endianness} from 'node:os';
import {hostIdOf, type HostId} from '../../common/host-id.ts';
import {targetPrograms} from '../../common/target-programs.ts';
import {isWithin, type Storage, type Holder} from '../parts/storage.ts';
import {blockDevice, textOf} from './disk-facts.ts';
import {diskIdentity} from './disk-identity.ts';
import {namesIn} from './file-text.ts';
import {mountsOf} from './mounts.ts';

/**
 * Maximum number of open files that are checked per process. A proxy may have a hundred thousand
 * open sockets.
 */
const linksMax = 65_536;

/**
 * Finds the processes that use a mount. Such a process has its working directory, root directory,
 * program, an open file or a mapped file on the mounted file system. Only processes that see this
 * mount are checked: those of this host, or those of a container.
 *
 * Like fuser(1), this only reads links in /proc, and no file of the mount itself.
 *
 * Returns the processes that use the mount. Only one mount namespace is searched: that of
 * the process whose pid is `member`. `self` selects the daemon's own namespace.
 */
async function holdersOf(mountPoint: string, member: string): Promise<readonly Holder[]> {
  const theirs = await linkOf(`/proc/${member}/ns/mnt`);
  // The process `member` has ended, so its mount namespace is unknown.
  if (theirs === null) return [];
  const holders: Holder[] = [];
  for (const entry of await namesIn('/proc')) {
    const pid = Number(entry);
    if (!Number.isInteger(pid) || pid === process.pid) continue;
    if ((await linkOf(`/proc/${pid}/ns/mnt`)) !== theirs) continue;
    const how = await holdOf(pid, mountPoint);
    if (how !== null) holders.push({pid, name: await nameOf(pid), how});
  }
  return holders;
}

async function holdOf(pid: number, mountPoint: string): Promise<string | null> {
  const holds = (path: string | null): boolean =>
    path !== null && isWithin(path.replace(/ \(deleted\)$/, ''), mountPoint);
  const links = {cwd: 'folder', root: 'root', exe: 'program'} as const;
  for (const [link, how] of Object.entries(links)) {
    if (holds(await linkOf(`/proc/${pid}/${link}`))) return how;
  }
  const files = await namesIn(`/proc/${pid}/fd`);
  for (const fd of files.slice(0, linksMax)) {
    if (holds(await linkOf(`/proc/${pid}/fd/${fd}`))) return 'file';
  }
  return (await mappedPaths(pid)).some(holds) ? 'mapped file' : null;
}

/** The paths of mapped files: the sixth column of /proc/PID/maps. */
async function mappedPaths(pid: number): Promise<readonly string[]> {
  try {
    const text = await readFile(`/proc/${pid}/maps`, 'utf8');
    return text.split('\n').flatMap((line) => /^(?:\S+\s+){5}(\/.*)$/.exec(line)?.[1] ?? []);
  } catch {
    return []; // The process has ended, or we may not read its data.
  }
}

async function nameOf(pid: number): Promise<string> {
  try {
    return (await readFile(`/proc/${pid}/comm`, 'utf8')).trim();
  } catch {
    return 'ended';
  }
}

async function linkOf(path: string): Promise<string | null> {
  try {
    return await readlink(path);
  } catch {
    return null; // The process has ended, or it is a thread of the kernel.
  }
}

const idBytes = 4;

export const storage: Storage = {
  diskKind: 'block',
  mountsImages: true,
  directFlag: constants.O_DIRECT,
  diskIdentity,
  diskSize: (_, rdev) => blockDevice(rdev),
  mounts: () => mountsOf('self'),
  holders: holdersOf,
  checkCommand,
  checkPassed,
  mountType: (fsType) => ({words: fsType === 'bind' ? ['--bind'] : ['-t', fsType], options: []}),
  mountHelper: (fsType) => `mount.${fsType}`,
  mountd: null,
  keepsUnmounted: true,
  iscsiServers: targetPrograms('linux'),
  hostId: hostIdOfLinux,
};

/**
 * The command that checks a file system before it is mounted. `e2fsck -p` makes all repairs that
 * need no confirmation.
 */
function checkCommand(fsType: string, device: string): readonly string[] | null {
  if (/^ext[234]$/.test(fsType)) return ['e2fsck', '-p', device];
  // fsck(8) detects the file system type and calls the checker for that type. The checkers for xfs
  // and btrfs do nothing.
  if (fsType === 'auto') return ['fsck', '-T', '-a', device];
  // Before a btrfs file system can be mounted, the kernel must know all of its devices.
  return fsType === 'btrfs' ? ['btrfs', 'device', 'scan'] : null;
}

/**
 * True if the exit code of the file system check allows mounting. For e2fsck, the accepted codes
 * are 0 (clean), 1 (repaired), 32 (cancelled) and 33 (cancelled after a repair). As in OpenSVC, an
 * operator can thus skip a long check by interrupting it. A check that has reached its timeout is
 * refused by the caller. For btrfs, every exit code is accepted: its "check" is only a scan of all
 * devices, and an unrelated device can make the scan fail.
 */
function checkPassed(fsType: string, code: number | null): boolean {
  return fsType === 'btrfs' || (code !== null && [0, 1, 32, 33].includes(code));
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
