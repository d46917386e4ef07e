/** Read access to this machine's files, for modules that may not use the operating system. */

import {readdir, realpath} from 'node:fs/promises';
import {resolve} from 'node:path';
import {limits} from '../common/limit-table.ts';
import {readBounded} from './bounded.ts';

/** Returns the text of a configuration file, or null if it cannot be read. */
export async function textOf(path: string): Promise<string | null> {
  const read = await readBounded(path, limits.files.fileBytes.most);
  return 'bytes' in read ? read.bytes.toString('utf8') : null;
}

/** Lists a directory, and returns an empty list if it cannot be read. */
export const namesIn = (folder: string): Promise<readonly string[]> =>
  readdir(folder).catch(() => []);

/** Resolves the symbolic links in a path, provided that the path exists. */
export const realPath = (path: string): Promise<string> =>
  realpath(path).catch(() => resolve(path));

export const localFiles = {textOf, namesIn, realPath, resolve};
