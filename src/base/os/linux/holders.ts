/**
 * Finds the processes that use a mount. Such a process has its working directory, root directory,
 * program, an open file or a mapped file on the mounted file system. Only processes that see this
 * mount are checked: those of this host, or those of a container.
 *
 * Like fuser(1), this only reads links in /proc, and no file of the mount itself.
 */

import {readdir, readFile, readlink} from 'node:fs/promises';
import {isWithin, type Holder} from '../parts/storage.ts';

/**
 * Maximum number of open files that are checked per process. A proxy may have a hundred thousand
 * open sockets.
 */
const linksMax = 65_536;

/**
 * Returns the processes that use the mount. Only one mount namespace is searched: that of
 * the process whose pid is `member`. `self` selects the daemon's own namespace.
 */
export async function holdersOf(mountPoint: string, member: string): Promise<readonly Holder[]> {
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

async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return await readdir(path);
  } catch {
    return []; // The process has ended meanwhile.
  }
}

async function linkOf(path: string): Promise<string | null> {
  try {
    return await readlink(path);
  } catch {
    return null; // The process has ended, or it is a thread of the kernel.
  }
}
