/** Reads the configuration files of a service, within limits. Links are copied as links. */

import {lstat, readdir, readlink} from 'node:fs/promises';
import {
  bundleBytesMax,
  bundleDepthMax,
  bundleEntriesMax,
  bytesOf,
  isLeftOut,
  modeMax,
  rootNames,
  type Bundle,
  type BundleEntry,
} from '../edit/bundle.ts';
import {fileBytesMax} from '../findings/limits.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {isMissing, readBounded, reasonOf} from '../../base/host/bounded.ts';
import {Deadline} from '../../base/os/deadline.ts';

/** The read timeout in ms, so that a hung file system does not block the command or the daemon. */
const readMs = 10_000;

/** Returns the files of a service. Null if the service has neither `NAME.conf` nor `NAME.env`. */
export async function readBundle(
  directory: string,
  service: string,
): Promise<Result<Bundle | null>> {
  const read = await Deadline.in(readMs).race(readAll(directory, service));
  return read ?? err(tooMuch(`reading the files of ${service} timed out after ${readMs} ms`));
}

interface Reader {
  readonly directory: string;
  readonly entries: BundleEntry[];
  bytes: number;
}

class BundleError extends Error {}

async function readAll(directory: string, service: string): Promise<Result<Bundle | null>> {
  const reader: Reader = {directory, entries: [], bytes: 0};
  try {
    for (const name of rootNames(service)) await readEntry(reader, name, 0);
  } catch (error) {
    const why = error instanceof BundleError ? error.message : reasonOf(error);
    return err(tooMuch(`the files of ${service} cannot be copied: ${why}`));
  }
  const {entries} = reader;
  const hasText = entries.some(({path}) => /\.(?:conf|env)$/.test(path) && !path.includes('/'));
  return ok(hasText ? {service, entries} : null);
}

async function readEntry(reader: Reader, path: string, depth: number): Promise<void> {
  const whole = `${reader.directory}/${path}`;
  let stat;
  try {
    stat = await lstat(whole);
  } catch (error) {
    if (isMissing(error)) return;
    throw error;
  }
  if (reader.entries.length >= bundleEntriesMax) {
    throw new BundleError(`there are more than ${bundleEntriesMax} files`);
  }
  const mode = stat.mode & modeMax;
  const changedMs = Math.max(0, Math.floor(stat.mtimeMs));
  const isText = depth === 0 && !path.endsWith('.d');
  if (stat.isSymbolicLink() && !isText) {
    reader.entries.push({path, kind: 'link', mode: 0, changedMs, content: await readlink(whole)});
  } else if (stat.isDirectory()) {
    await readFolder(reader, {path, kind: 'folder', mode, changedMs, content: ''}, depth);
  } else await readFile(reader, {path, mode, changedMs});
}

async function readFolder(reader: Reader, folder: BundleEntry, depth: number): Promise<void> {
  if (depth >= bundleDepthMax) {
    throw new BundleError(`${folder.path}: directories nested more than ${bundleDepthMax} deep`);
  }
  reader.entries.push(folder);
  const names = await readdir(`${reader.directory}/${folder.path}`);
  for (const name of names.filter((one) => !isLeftOut(one)).sort()) {
    await readEntry(reader, `${folder.path}/${name}`, depth + 1);
  }
}

async function readFile(
  reader: Reader,
  file: Pick<BundleEntry, 'path' | 'mode' | 'changedMs'>,
): Promise<void> {
  const read = await readBounded(`${reader.directory}/${file.path}`, fileBytesMax);
  if ('failure' in read && read.failure === 'too-large') {
    throw new BundleError(`${file.path} exceeds the limit of ${fileBytesMax} bytes`);
  }
  if ('failure' in read) throw new BundleError(`cannot read ${file.path} (${read.failure})`);
  const content = read.bytes.toString('base64');
  reader.bytes += bytesOf(content);
  if (reader.bytes > bundleBytesMax) {
    throw new BundleError(`together they exceed the limit of ${bundleBytesMax} bytes`);
  }
  reader.entries.push({...file, kind: 'file', content});
}

function tooMuch(message: string): HaError {
  const hint =
    'Keep only the start, stop and check scripts in SERVICE.d. Store other files elsewhere, ' +
    'and let the scripts refer to them by path.';
  return {code: 'HA_SYNC_UNREADABLE', message, hint};
}
