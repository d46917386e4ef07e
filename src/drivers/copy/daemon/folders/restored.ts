/**
 * Recognises a source that was restored from a backup or a snapshot, and is older than its replica.
 *
 * A restore undoes the latest changes, and brings back the old modification times. The receiver
 * therefore names the entries that were modified last, and the sender looks them up in the source.
 * An ordinary write gives a file a later time, and an ordinary deletion gives its directory a later
 * time. So an earlier time in the source shows that the source has gone back in time.
 */

import {lstat, stat} from 'node:fs/promises';
import {dirname, join} from 'node:path';
import type {RsyncResource} from '../../rsync/type.ts';
import {findIn, homesOf, isRelative, look, type Search} from './inspect.ts';
import type {Stamp} from './ports.ts';

export const stampsMax = 16;
/** One search lists this many bytes of names. If there are more, it is repeated for later times. */
const listedBytesMax = 32 * 1_024;
const searchesMax = 8;

/**
 * Returns the entries of a replica that were modified last, the newest first. `search.sinceMs` only
 * saves work: if nothing was modified after it, all entries are considered.
 */
export async function newestIn(search: Search): Promise<readonly Stamp[]> {
  let {sinceMs} = search;
  let newest: readonly Stamp[] = [];
  for (let count = 0; count < searchesMax; count += 1) {
    const found = await findIn({...search, sinceMs}, '-newer', listedBytesMax);
    if (found === null) break;
    const stamps = await look(`times ${search.folder}`, () => stampsOf(search.folder, found.names));
    newest = (stamps ?? []).toSorted((one, other) => other.ms - one.ms).slice(0, stampsMax);
    const nextMs = sinceMsOf(newest);
    if (newest.length > 0 ? !found.isCut || nextMs <= sinceMs : sinceMs === 0) break;
    sinceMs = nextMs;
  }
  return newest;
}

/** Returns the time from which a search finds these entries again. */
export const sinceMsOf = (newest: readonly Stamp[]): number =>
  Math.max(0, (newest.at(-1)?.ms ?? 0) - 1);

async function stampsOf(folder: string, names: readonly string[]): Promise<readonly Stamp[]> {
  const stamps: Stamp[] = [];
  for (const name of names) {
    const found = await lstat(join(folder, name)).catch(() => null);
    if (found === null || found.mtimeMs > Date.now()) continue;
    // A directory has the time of the source only if rsync has set it after the last change.
    const isCopied = found.isFile() || (found.isDirectory() && found.mtimeMs < found.ctimeMs);
    if (isCopied) stamps.push({name: name || '.', ms: Math.floor(found.mtimeMs)});
  }
  return stamps;
}

/** Returns the names of the replica's newest entries of which the source has an older state. */
export async function olderInSource(
  resource: RsyncResource,
  newest: readonly Stamp[],
): Promise<readonly string[]> {
  if (!copiesTimes(resource) || isRelative(resource)) return [];
  const older: string[] = [];
  for (const {name, ms} of newest) {
    const times = await Promise.all(homesOf(resource).map((home) => timeOf(home, name)));
    if (Math.max(...times) < ms) older.push(name);
  }
  return older;
}

/**
 * True if a transfer would undo one of the `older` entries. `replaced` lists what it would delete
 * or overwrite, and so leaves out the files that are excluded from the transfers.
 */
export async function undoesAny(
  resource: RsyncResource,
  older: readonly string[],
  replaced: readonly string[],
): Promise<boolean> {
  for (const name of replaced) {
    if (older.includes(name)) return true;
    if (!older.includes(dirname(name))) continue;
    const paths = homesOf(resource).map((home) => join(home, name));
    const found = await Promise.all(paths.map((path) => look(`entry ${path}`, () => lstat(path))));
    if (found.every((one) => one === null)) return true;
  }
  return false;
}

/** The modification time of an entry or, if it is missing, of the nearest directory above it. */
async function timeOf(home: string, name: string): Promise<number> {
  const path = join(home, name);
  const found = await look(`time ${path}`, () => stat(path));
  return found?.mtimeMs ?? (name === dirname(name) ? Infinity : timeOf(home, dirname(name)));
}

function copiesTimes({options, resetOptions}: RsyncResource): boolean {
  const has = (pattern: RegExp): boolean => options.some((word) => pattern.test(word));
  if (has(/^--no-t(?:imes)?$/)) return false;
  return !resetOptions || has(/^(?:-[a-zA-Z]*[at]|--times$|--archive$)/);
}
