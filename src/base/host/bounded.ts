/**
 * Reads files with a limit on size, and so that a pipe can not block the daemon.
 */

import {constants} from 'node:fs';
import {open} from 'node:fs/promises';

/**
 * Returns the bytes of a regular file of at most `bytesMax`, or why the file can not be read:
 * `missing`, `too-large` and others.
 */
export async function readBounded(
  path: string,
  bytesMax: number,
): Promise<{readonly bytes: Buffer} | {readonly failure: string}> {
  let handle;
  try {
    // Without O_NONBLOCK, opening a named pipe would wait until another program writes to it.
    handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const stat = await handle.stat();
    if (!stat.isFile()) return {failure: 'not a regular file'};
    if (stat.size > bytesMax) return {failure: 'too-large'};
    const buffer = Buffer.alloc(stat.size + 1);
    let length = 0;
    while (length < buffer.length) {
      const {bytesRead} = await handle.read(buffer, length, buffer.length - length, length);
      if (bytesRead === 0) return {bytes: buffer.subarray(0, length)};
      length += bytesRead;
    }
    return {failure: 'the file grew while it was being read'};
  } catch (error) {
    return {failure: isMissing(error) ? 'missing' : reasonOf(error)};
  } finally {
    await handle?.close();
  }
}

/**
 * Calls a function for each item, with at most `parallel` calls at the same time. The results have
 * the order of the items.
 */
export async function mapBounded<Item, Value>(
  items: readonly Item[],
  parallel: number,
  map: (item: Item) => Promise<Value>,
): Promise<readonly Value[]> {
  const values: Value[] = Array.from({length: items.length});
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < items.length) {
      const index = next;
      next += 1;
      values[index] = await map(items[index]!);
    }
  };
  await Promise.all(Array.from({length: Math.min(parallel, items.length)}, worker));
  return values;
}

/** True if the file does not exist. This includes a link whose target does not exist. */
export function isMissing(error: unknown): boolean {
  return ['ENOENT', 'ENOTDIR', 'ELOOP'].includes(codeOf(error));
}

/** The errno name, or the message if there is none. */
export function reasonOf(error: unknown): string {
  return codeOf(error) || String(error);
}

/** The errno name, or ''. */
export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}
