/**
 * Replaces a file atomically. The new file is written beside the old one and then renamed, so a
 * reader finds either the old or the new content, even if the replacement fails.
 */

import {randomBytes} from 'node:crypto';
import {realpath, rename, stat, unlink} from 'node:fs/promises';
import {basename, dirname} from 'node:path';
import {openNew, syncDirectory} from './durable-file.ts';

interface Replacement {
  /**
   * What is on disk when the call returns. With `all`, the default, the change survives a power
   * failure. With `content`, a power failure leaves the old or the new file, until the caller syncs
   * the directory. With `nothing`, it may also leave an empty file.
   */
  readonly sync?: 'all' | 'content' | 'nothing';
  /** The permissions of the new file. By default, only its owner can read and write it. */
  readonly mode?: number;
  /** The owner of the new file, if this process is allowed to change it. */
  readonly owner?: {readonly uid: number; readonly gid: number} | undefined;
  /**
   * True if other processes may replace the file at the same time. The temporary file then has a
   * random name, which begins with a dot so that it is never read as a configuration file.
   * Otherwise it is `PATH.tmp`, so that the next call reuses what a crash has left.
   */
  readonly isShared?: boolean;
}

export async function replaceFile(
  path: string,
  content: string | Uint8Array | Iterable<string>,
  {sync = 'all', mode, owner, isShared = false}: Replacement = {},
): Promise<void> {
  const temporary = isShared
    ? `${dirname(path)}/.${basename(path)}.${randomBytes(6).toString('hex')}`
    : `${path}.tmp`;
  const file = await openNew(temporary);
  try {
    try {
      if (owner !== undefined) await file.chown(owner.uid, owner.gid).catch(() => undefined);
      if (mode !== undefined) await file.chmod(mode);
      await file.writeFile(content);
      if (sync !== 'nothing') await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await unlink(temporary).catch(() => undefined);
    throw error;
  }
  if (sync === 'all') await syncDirectory(dirname(path));
}

/** Replaces a file that an administrator manages. It keeps its owner, and a link stays a link. */
export async function replaceManagedFile(
  path: string,
  content: string | Uint8Array,
  mode: number,
): Promise<void> {
  // Both calls fail if the file does not exist yet.
  const target = await realpath(path).catch(() => path);
  const owner = await stat(target).catch(() => undefined);
  await replaceFile(target, content, {mode, owner, isShared: true});
}
