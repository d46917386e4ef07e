/**
 * Writes files that must survive a power failure. The files are readable only by the daemon's user.
 * A file is replaced atomically, so a reader never finds it half written.
 */

import {constants} from 'node:fs';
import {open, rename, type FileHandle} from 'node:fs/promises';
import {dirname} from 'node:path';

const {O_WRONLY, O_CREAT, O_TRUNC, O_APPEND, O_NOFOLLOW} = constants;

/** Opens a file for writing. If it already exists, its old content is deleted. */
export function openNew(path: string): Promise<FileHandle> {
  return open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NOFOLLOW, 0o600);
}

/**
 * Replaces the file with the text. A reader finds either the old or the new content. Call
 * `syncDirectory` after this, so that the change survives a power failure.
 */
export async function replaceWhole(path: string, text: string): Promise<void> {
  await writeSynced(`${path}.tmp`, text);
  await rename(`${path}.tmp`, path);
}

async function writeSynced(path: string, text: string): Promise<void> {
  const file = await openNew(path);
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}

export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/**
 * Replaces the file in a way that survives a power failure. If the promise rejects, the file has
 * either the old or the new content.
 */
export async function replaceDurably(path: string, text: string): Promise<void> {
  await replaceWhole(path, text);
  await syncDirectory(dirname(path));
}
