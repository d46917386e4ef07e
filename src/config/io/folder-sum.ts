/**
 * A checksum of what is in the folder of a service. It tells a renamed service from another one
 * with the same settings. Links are not followed, because their targets may be mounted on one node
 * only. Backups, hidden files and empty files do not count, and a large file counts by its size.
 */

import {createHash} from 'node:crypto';
import {lstat, readlink} from 'node:fs/promises';
import {limits} from '../../base/common/limit-table.ts';
import {isBackup} from '../edit/bundle.ts';
import {fileBytesMax} from '../findings/limits.ts';
import {readBounded, reasonOf} from '../../base/host/bounded.ts';

export interface FolderPorts {
  /** Returns the place from which a path is read. */
  readonly locate: (path: string) => string;
  /** Returns the names in a folder, or why it can not. */
  readonly list: (path: string) => Promise<readonly string[] | string>;
}

/** Never rejects. */
export async function folderSum(folder: string, {locate, list}: FolderPorts): Promise<string> {
  const hash = createHash('sha256');
  const paths = [''];
  let bytes = 0;
  const contentOf = async (path: string): Promise<Buffer | string> => {
    const source = locate(`${folder}${path}`);
    const found = await lstat(source);
    if (found.isSymbolicLink()) return `link ${await readlink(source)}`;
    if (found.isDirectory()) {
      const names = await list(`${folder}${path}`);
      if (typeof names === 'string') return names;
      const room = limits.files.appliedFiles.most - paths.length;
      const counted = names.filter((name) => !isBackup(name)).sort();
      paths.push(...counted.slice(0, room).map((name) => `${path}/${name}`));
      return '';
    }
    if (!found.isFile() || found.size === 0) return '';
    const isLarge = found.size > fileBytesMax || bytes > limits.files.appliedBytes.most;
    if (isLarge) return `size ${found.size}`;
    bytes += found.size;
    const read = await readBounded(source, fileBytesMax);
    return 'bytes' in read ? read.bytes : read.failure;
  };
  for (const path of paths) {
    const content = await contentOf(path).catch(reasonOf);
    if (content.length > 0) hash.update(`${path}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex').slice(0, 32);
}
