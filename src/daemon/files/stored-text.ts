/** Reads a file that only some releases have written. */

import {readFile} from 'node:fs/promises';
import {codeOf} from '../../base/host/bounded.ts';

/** Returns null only if the file does not exist. Rejects if it exists but cannot be read. */
export function storedText(path: string): Promise<string | null> {
  return readFile(path, 'utf8').catch((error: unknown) => {
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return null;
    throw error;
  });
}
