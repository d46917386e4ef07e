/** Looks at the folders that rsync copies: which they are, and what has changed in them. */

import {randomUUID} from 'node:crypto';
import type {BigIntStats} from 'node:fs';
import {lstat, opendir, realpath, rm, stat, utimes, writeFile} from 'node:fs/promises';
import {basename, dirname, join, relative} from 'node:path';
import type {RsyncResource} from '../../rsync/type.ts';
import {inTime} from '../../../../base/host/in-time.ts';
import {run} from '../../../../base/host/run.ts';

/** Time limit for one look at a path, ms. A file system that hangs counts as not there. */
const lookMs = 10_000;
/** The longest list of changed files, in bytes. With a longer one, all files count as changed. */
const changedBytesMax = 256 * 1_024;

export function look<Value>(name: string, ask: () => Promise<Value>): Promise<Value | null> {
  return inTime({name, deadlineMs: lookMs, late: null}, () => ask().catch(() => null));
}

const statOf = (path: string): Promise<BigIntStats> => stat(path, {bigint: true});
/** Device numbers are left out, because they change with a reboot and from node to node. */
const idOf = ({ino, birthtimeNs}: BigIntStats): string => `${ino}.${birthtimeNs}`;

/**
 * Identifies a folder, so that another one at the same path is noticed. A file is known by its
 * folder and name, because programs replace files. Null if the path does not exist.
 */
export function placeOf(path: string): Promise<string | null> {
  return look(`place ${path}`, async () => {
    const own = await statOf(path);
    return own.isDirectory() ? idOf(own) : `${idOf(await statOf(dirname(path)))}/${basename(path)}`;
  });
}

export interface SourceFacts {
  /** Identifies the file system, by its top folder. It differs while that is not mounted. */
  readonly storage: string;
  readonly isEmpty: boolean;
}

/** Returns null if the path is not there. */
export function lookAtSource(path: string): Promise<SourceFacts | null> {
  return look(`source ${path}`, async () => {
    const isFolder = (await lstat(path)).isDirectory();
    let top = await realpath(isFolder ? path : dirname(path));
    const {dev} = await statOf(top);
    while (top !== '/' && (await statOf(dirname(top))).dev === dev) top = dirname(top);
    return {storage: idOf(await statOf(top)), isEmpty: isFolder && (await isEmptyFolder(path))};
  });
}

async function isEmptyFolder(path: string): Promise<boolean> {
  for await (const {name} of await opendir(path)) if (name !== 'lost+found') return false;
  return true;
}

/**
 * The folder on this node that corresponds to `dst` on a receiver. Null if the sources are spread
 * over several folders.
 */
export function homeOf(resource: RsyncResource): string | null {
  const homes = homesOf(resource);
  return homes.length === 1 ? homes[0]! : null;
}

/** The folders on this node whose entries a transfer puts into `dst`. */
export function homesOf({src, dst}: RsyncResource): readonly string[] {
  const homes = src.map((path) =>
    path.endsWith('/') || path === dst ? join(path, '.') : dirname(path),
  );
  return [...new Set(homes)];
}

/** True if the options make rsync choose other names in `dst` than those in the source folders. */
export function isRelative({options}: RsyncResource): boolean {
  return options.some((word) => /^(?:-[a-zA-Z]*R|--relative$|--files-from)/.test(word));
}

/** The entries of `dst` that a transfer writes to. Empty if it may write to all of `dst`. */
export function namesIn(resource: RsyncResource): readonly string[] {
  const {src} = resource;
  const isContent = src.some((path) => /\/\.?$/.test(path));
  return isRelative(resource) || isContent ? [] : src.map((path) => basename(path));
}

export interface Search {
  readonly folder: string;
  /** The entries of the folder that are searched. If there are none, all of it is. */
  readonly names: readonly string[];
  readonly sinceMs: number;
  /** A folder for a temporary file. */
  readonly scratch: string;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

/**
 * Lists what was created or changed after `sinceMs`, relative to the folder. This goes by the
 * inode's change time, which no program can set. Null if there is too much, or if it can not tell.
 */
export async function changedIn(search: Search): Promise<readonly string[] | null> {
  const found = await findIn(search, '-cnewer', changedBytesMax);
  if (found === null || found.isCut) return null;
  // The sender knows a single file by the name of its source, which may be another one.
  return found.isFolder || found.names.length === 0 ? found.names : null;
}

interface Found {
  readonly names: readonly string[];
  /** True if there are more. One of the names may then be garbled. */
  readonly isCut: boolean;
  /** False if the search was for a single file. */
  readonly isFolder: boolean;
}

/** Lists the entries that pass a test of find(1) for `sinceMs`. Null if the search has failed. */
export async function findIn(
  search: Search,
  test: '-cnewer' | '-newer',
  outputBytesMax: number,
): Promise<Found | null> {
  const {folder, names, sinceMs, scratch, deadlineMs, signal} = search;
  const isFolder = await look(`kind ${folder}`, async () => (await stat(folder)).isDirectory());
  if (isFolder === null) return null;
  const tops: string[] = [];
  for (const name of isFolder ? names : []) {
    const path = join(folder, name);
    if ((await look(`entry ${path}`, () => lstat(path))) !== null) tops.push(path);
  }
  if (!isFolder || names.length === 0) tops.push(folder);
  if (tops.length === 0) return {names: [], isCut: false, isFolder};
  const mark = join(scratch, `folders.${randomUUID()}.tmp`);
  try {
    await writeFile(mark, '', {mode: 0o600});
    await utimes(mark, sinceMs / 1_000, sinceMs / 1_000);
    const argv = ['find', '-H', ...tops, '-xdev', test, mark, '-print0'];
    const {kind, code, stdout} = await run({argv, deadlineMs, signal, outputBytesMax});
    if (kind !== 'exited' || code !== 0) return null;
    const paths = stdout.split('\0').filter((path) => path !== '');
    const isCut = Buffer.byteLength(stdout) >= outputBytesMax;
    return {names: paths.map((path) => relative(folder, path)), isCut, isFolder};
  } finally {
    await rm(mark, {force: true});
  }
}
