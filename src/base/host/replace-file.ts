/**
 * Replaces a file in one step. The new file is written beside the old one and then renamed, so that
 * no reader sees half a file. It is on disk before the call returns. A symbolic link stays a link.
 */

import {randomBytes} from 'node:crypto';
import {open, realpath, rename, stat, unlink} from 'node:fs/promises';
import {basename, dirname} from 'node:path';

/**
 * Writes `text` to `path` atomically, with the permissions `mode`. The temporary file's name begins
 * with a dot, so that it is never read as a configuration file.
 */
export async function replaceFile(
  path: string,
  text: string | Buffer,
  mode: number,
): Promise<void> {
  const target = await targetOf(path);
  const beside = `${dirname(target)}/.${basename(target)}.${randomBytes(6).toString('hex')}`;
  const file = await open(beside, 'wx', mode);
  try {
    await keepOwner(target, file);
    await file.chmod(mode);
    await file.writeFile(text);
    await file.sync();
    await file.close();
    await rename(beside, target);
  } catch (error) {
    await file.close();
    await unlink(beside);
    throw error;
  }
  const directory = await open(dirname(target));
  await directory.sync();
  await directory.close();
}

async function targetOf(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch {
    return path; // The file does not exist yet.
  }
}

async function keepOwner(target: string, file: Awaited<ReturnType<typeof open>>): Promise<void> {
  try {
    const {uid, gid} = await stat(target);
    await file.chown(uid, gid);
  } catch {
    // Ignore the error: either there is no old file, or this process lacks the permission to change
    // a file's owner. The new file then belongs to the current user.
  }
}
