/** The steps for writing files that must survive a power failure. */

import {constants} from 'node:fs';
import {open, type FileHandle} from 'node:fs/promises';

const {O_WRONLY, O_CREAT, O_TRUNC, O_APPEND, O_NOFOLLOW} = constants;

/** Opens a file for writing, and deletes its old content. Only its owner can read a new file. */
export function openNew(path: string): Promise<FileHandle> {
  return open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NOFOLLOW, 0o600);
}

export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
