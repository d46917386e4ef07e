/**
 * Converts the files of this node to tables of keys and values, for the comparison with another
 * node.
 */

import {createHash, createHmac} from 'node:crypto';
import type {Bundle} from '../../config/edit/bundle.ts';
import {entriesOf, type FileEntries, type FileTable} from '../../config/edit/differences.ts';
import {readBounded} from '../../base/host/bounded.ts';
import {fileBytesMax} from '../../config/findings/limits.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';

/** The files of the cluster itself, in the order in which they are read. */
const clusterFiles = ['cluster.conf', 'nodes', 'monitor', 'services'];

/**
 * Returns a function that masks secrets. Masked values can be compared, but reveal nothing without
 * the cluster key.
 */
export function hider(keys: readonly ClusterKey[]): (value: string) => string {
  const secret = keys[0]?.secret ?? new Uint8Array();
  return (value) => createHmac('sha256', secret).update(value).digest('hex').slice(0, 16);
}

/**
 * Returns the keys and values of a service's configuration file. For each file in the folder
 * `SERVICE.d`, returns a checksum of its content.
 */
export function bundleEntries(
  {service, entries}: Bundle,
  hide: (value: string) => string,
): FileTable {
  const table: Record<string, FileEntries> = {};
  const folder: Record<string, string> = {};
  for (const {path, kind, mode, content} of entries) {
    if (path.startsWith(`${service}.d`)) {
      const sum = createHash('sha256').update(content).digest('hex').slice(0, 8);
      if (kind === 'file') folder[path] = `${sum} ${mode.toString(8)}`;
      else folder[path] = kind === 'link' ? `link to ${content}` : 'folder';
    } else table[path] = entriesOf(path, Buffer.from(content, 'base64').toString('utf8'), hide);
  }
  if (Object.keys(folder).length > 0) table[`${service}.d`] = folder;
  return table;
}

export async function clusterEntries(
  directory: string,
  hide: (value: string) => string,
): Promise<FileTable> {
  const table: Record<string, FileEntries> = {};
  for (const name of clusterFiles) {
    const read = await readBounded(`${directory}/${name}`, fileBytesMax);
    if ('bytes' in read) table[name] = entriesOf(name, read.bytes.toString('utf8'), hide);
  }
  return table;
}
