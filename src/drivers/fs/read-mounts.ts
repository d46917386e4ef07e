/** Reads the mount table of this host, and finds containers that still have a device mounted. */

import {readdir, readFile, readlink, stat, statfs} from 'node:fs/promises';
import {inTime} from '../host/in-time.ts';
import {sharedRead} from '../shared-read.ts';
import {freebsdMounts} from './freebsd.ts';
import {parseMountInfo, type Mount} from './mount-table.ts';

/** The mounts, or an error message that says why they could not be read. */
export type MountsRead = readonly Mount[] | string;

export const readMounts = sharedRead(() =>
  process.platform === 'freebsd' ? freebsdMounts() : mountsOf('self'),
);

/** The mount table of a process. A process in a container has its own table. */
export async function mountsOf(process: string): Promise<MountsRead> {
  try {
    return parseMountInfo(await readFile(`/proc/${process}/mountinfo`, 'utf8'));
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return `the mount table can not be read: ${code ?? String(error)}`;
  }
}

/** `io-error` is the answer EIO. `silent` is any other error, or no answer in time. */
export type MountAnswer = 'answers' | 'io-error' | 'silent';

/**
 * Asks the file system at a mount point. statfs(2) alone is not enough: after an XFS error it still
 * succeeds, whereas stat(2) fails.
 */
export async function askMount(path: string, deadlineMs: number): Promise<MountAnswer> {
  const ask = (): Promise<MountAnswer> =>
    Promise.all([statfs(path), stat(path)]).then(
      () => 'answers',
      (error: unknown) => ((error as NodeJS.ErrnoException).code === 'EIO' ? 'io-error' : 'silent'),
    );
  return inTime({name: `mount ${path}`, deadlineMs, late: 'silent' as const}, ask);
}

export async function mountAnswers(path: string, deadlineMs: number): Promise<boolean> {
  return (await askMount(path, deadlineMs)) === 'answers';
}

/**
 * Finds a process whose mount table still has the file system. This is usually a process in a
 * container, because a container keeps the mounts that existed at its start, even if the host
 * unmounts them later. Returns null if there is no such process.
 */
export async function keptElsewhere(isMeant: (mount: Mount) => boolean): Promise<string | null> {
  const seen = new Set<string>();
  for (const pid of await processes()) {
    const namespace = await tolerant(() => readlink(`/proc/${pid}/ns/mnt`));
    if (namespace === '' || seen.has(namespace)) continue;
    seen.add(namespace);
    const mounts = parseMountInfo(await tolerant(() => readFile(`/proc/${pid}/mountinfo`, 'utf8')));
    if (!mounts.some(isMeant)) continue;
    const name = await tolerant(() => readFile(`/proc/${pid}/comm`, 'utf8'));
    return `${pid} (${name.trim()})`;
  }
  return null;
}

async function processes(): Promise<readonly string[]> {
  try {
    return (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  } catch {
    return []; // There is no /proc, so no process can be checked.
  }
}

/**
 * Runs `read`, which reads a file in `/proc/PID`. Returns an empty string if that fails, for
 * example because the process has ended or permission is denied.
 */
async function tolerant(read: () => Promise<string>): Promise<string> {
  try {
    return await read();
  } catch {
    return '';
  }
}
