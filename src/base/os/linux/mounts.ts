/** Reads the mount tables of Linux: /proc/PID/mountinfo, see proc(5). */

import {readFile, readlink} from 'node:fs/promises';
import type {Mount} from '../parts/storage.ts';
import {namesIn, unescaped} from './file-text.ts';

/** The mounts in the order of the mount table. A mount that covers another one comes after it. */
export function parseMountInfo(text: string): readonly Mount[] {
  return text.split('\n').flatMap((line) => mountOf(line) ?? []);
}

function mountOf(line: string): Mount | null {
  const [left, right] = splitOnce(line, ' - ');
  const [, , numbers, root, mountPoint, flags] = left.split(' ');
  const [fsType, source, superFlags] = (right ?? '').split(' ');
  if (numbers === undefined || root === undefined || mountPoint === undefined) return null;
  if (fsType === undefined || source === undefined) return null;
  const words = [...(flags ?? '').split(','), ...(superFlags ?? '').split(',')];
  return {
    numbers,
    root: unescaped(root),
    mountPoint: unescaped(mountPoint),
    fsType,
    source: unescaped(source),
    // After an error, newer versions of ext4 add `emergency_ro` but still show `rw`.
    isReadOnly: words.includes('ro') || words.includes('emergency_ro'),
    ...(words.includes('shutdown') && {isShutDown: true}),
  };
}

function splitOnce(text: string, separator: string): readonly [string, string?] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + separator.length)];
}

/** The mount table of a process. A process in a container has its own table. */
export async function mountsOf(process: string): Promise<readonly Mount[] | string> {
  try {
    return parseMountInfo(await readFile(`/proc/${process}/mountinfo`, 'utf8'));
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    return `the mount table cannot be read: ${code ?? String(error)}`;
  }
}

/** With this prefix, the host can read a path as the process sees it. */
export const rootOf = (pid: string): string => `/proc/${pid}/root`;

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
  return (await namesIn('/proc')).filter((name) => /^\d+$/.test(name));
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
