/**
 * Lists the configuration directory, and watches it for all who must notice a change. A file is
 * read only when its content is needed, and only once as long as it does not change.
 */

import type {Stats} from 'node:fs';
import {lstat, readdir, readlink, stat} from 'node:fs/promises';
import {isBackup} from '../../config/edit/bundle.ts';
import {isMissing, mapBounded, readBounded} from '../../base/host/bounded.ts';
import {fileBytesMax} from '../../config/findings/limits.ts';
import type {Edits} from '../../operator/control/apply-types.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {apart} from '../../base/host/faults.ts';
import {limits} from '../../base/common/limit-table.ts';
import {modeForText} from '../../base/common/secret-names.ts';
import {foldersAbove, isPlainPath, keyFile, noSum, sumOf, type Kind} from './marks.ts';
import {isConfigFile} from '../../config/service/service-names.ts';

export interface Item {
  readonly kind: Kind;
  readonly mode: number;
  readonly size: number;
  /** The absolute path from which it is read. */
  readonly source: string;
  /** Changes when the file changes. Empty if the file is too new for that to be certain. */
  readonly stamp: string;
  /** When it last changed in any way, ms since 1970. */
  readonly changedMs?: number;
  /** True if `source` is a symbolic link that was followed. */
  readonly isLinked?: boolean;
  content?: Content;
}

export interface Content {
  readonly bytes: Buffer;
  readonly sum: string;
}

/** Maps relative paths to what is there. */
export type Tree = ReadonlyMap<string, Item>;

/** Small, so that a hung file system can not block all of Node's I/O threads for long. */
export const parallelMax = 3;
/** The kernel stamps a file with its last timer tick. Two changes within one tick look alike. */
export const tickMs = 20;
/** The pause between two listings, ms. It is longer with many files. */
const pauseMs = 5_000;
const pauseMsPerFile = 20;
/** The time limit for reading the directory, ms. */
const readMs = 20_000;
const nothing: Content = {bytes: Buffer.alloc(0), sum: noSum};

export class TreeWatch {
  /** The last listing: the same object while nothing changes, and a new one after a failure. */
  tree: Tree = new Map();
  readonly #directory: string;
  readonly #listeners: (() => unknown)[] = [];
  /** The reads that hang. No read begins beside them, because each blocks a thread. */
  readonly #hung = new Set<Promise<unknown>>();
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Has the listener called after each regular listing, also after one that has failed. */
  listen(listener: () => unknown): void {
    this.#listeners.push(listener);
    this.next();
  }

  /** Plans the next regular listing. */
  next(afterMs = Math.max(pauseMs, this.tree.size * pauseMsPerFile)): void {
    clearTimeout(this.#timer);
    if (!this.#closed) this.#timer = setTimeout(() => void this.#poll(), afterMs).unref();
  }

  /** Lists the directory now. Rejects if it can not be read. */
  async read(): Promise<Tree> {
    try {
      return (this.tree = await this.inTime(() => listTree(this.#directory, this.tree)));
    } catch (error) {
      this.tree = new Map();
      throw error;
    }
  }

  async inTime<Value>(read: () => Promise<Value>): Promise<Value> {
    const late = new Error(`reading the files takes more than ${readMs} ms`);
    if (this.#hung.size > 0) throw late;
    const reading = read();
    const value = await Deadline.in(readMs).race(reading);
    if (value !== undefined) return value;
    const forget = (): boolean => this.#hung.delete(reading);
    this.#hung.add(reading);
    reading.then(forget, forget);
    throw late;
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
  }

  async #poll(): Promise<void> {
    await this.read().catch(() => undefined); // The survey reports it.
    if (this.#closed) return;
    this.next();
    for (const listener of this.#listeners) apart('noticing changed files', listener);
  }
}

/**
 * Returns `before` if nothing has changed. Rejects if the directory can not be read, or has too
 * many entries.
 */
export async function listTree(directory: string, before: Tree): Promise<Tree> {
  const tree = new Map<string, Item>();
  const {most} = limits.files.appliedFiles;
  for (let folders = ['']; folders.length > 0;) {
    const lists = await mapBounded(folders, parallelMax, (one) => pathsIn(directory, one));
    const paths = lists.flat();
    if (tree.size + paths.length > most) {
      throw new Error(`${directory} has more than ${most} files and directories`);
    }
    await mapBounded(paths, parallelMax, async (path) => {
      const item = await itemAt(`${directory}/${path}`, isConfigFile(path), before.get(path));
      if (item !== null) tree.set(path, item);
    });
    folders = paths.filter((path) => tree.get(path)?.kind === 'folder').map((path) => `${path}/`);
  }
  const isSame =
    tree.size === before.size && [...tree].every(([at, one]) => before.get(at) === one);
  return isSame ? before : tree;
}

async function pathsIn(directory: string, folder: string): Promise<readonly string[]> {
  const names = await readdir(`${directory}/${folder}`).catch((error: unknown) => {
    // A folder that has just gone is empty. So is one that belongs to another program.
    if (folder !== '' && (isMissing(error) || !/^(?:secrets|configs|.*\.d)\//.test(folder)))
      return [];
    throw error;
  });
  const paths = names.filter((name) => !isBackup(name)).map((name) => `${folder}${name}`);
  if (!paths.every((path): boolean => isPlainPath(path)))
    throw new Error(`${directory}/${folder}: the directories are nested too deeply`);
  return paths;
}

/** Returns `known` if it is still true. Null if there is no file, folder or link. */
export async function itemAt(source: string, follows: boolean, known?: Item): Promise<Item | null> {
  let found: Stats;
  let isLinked: boolean;
  try {
    found = await lstat(source);
    isLinked = follows && found.isSymbolicLink();
    if (isLinked) found = await stat(source);
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
  const {ino, size, mtimeMs, ctimeMs} = found;
  const isNew = Math.abs(Date.now() - ctimeMs) < tickMs;
  const stamp = isNew ? '' : `${ino} ${found.mode} ${size} ${mtimeMs} ${ctimeMs}`;
  if (stamp !== '' && known?.stamp === stamp && known.isLinked === isLinked) return known;
  const item = {mode: found.mode & 0o777, size, source, stamp, changedMs: ctimeMs, isLinked};
  if (found.isSymbolicLink()) return {...item, kind: 'link', mode: 0};
  if (found.isDirectory()) return {...item, kind: 'folder'};
  return found.isFile() ? {...item, kind: 'file'} : null;
}

export const isTooLarge = ({kind, size}: Item): boolean => kind === 'file' && size > fileBytesMax;

/** Rejects if the file can not be read. */
export async function contentOf(item: Item): Promise<Content> {
  if (item.kind === 'folder' || isTooLarge(item)) return nothing;
  if (item.content !== undefined) return item.content;
  const read =
    item.kind === 'link'
      ? {bytes: Buffer.from(await readlink(item.source))}
      : await readBounded(item.source, fileBytesMax);
  if ('failure' in read) throw new Error(`cannot read ${item.source} (${read.failure})`);
  item.content = {bytes: read.bytes, sum: sumOf(read.bytes)};
  return item.content;
}

/** Returns the tree as it would be after the edits. Throws if they are impossible. */
export function withEdits(before: Tree, {move, write}: Edits): Tree {
  const tree = new Map(before);
  const below = (root: string): readonly string[] =>
    [...tree.keys()].filter((path) => path === root || path.startsWith(`${root}/`));
  for (const [from, to] of move) {
    if (!tree.has(from)) throw new Error(`there is no file ${from}`);
    if (tree.has(to)) throw new Error(`${to} exists already`);
    makeRoom(tree, to);
    for (const path of below(from)) {
      tree.set(`${to}${path.slice(from.length)}`, tree.get(path)!);
      tree.delete(path);
    }
  }
  for (const [path, file] of write) {
    const old = tree.get(path);
    if (old?.kind === 'folder') for (const one of below(path)) tree.delete(one);
    tree.delete(path);
    if (file === null) continue;
    makeRoom(tree, path);
    const bytes = 'base64' in file ? Buffer.from(file.base64, 'base64') : Buffer.from(file.text);
    if (bytes.length > fileBytesMax) throw new Error(`${path} exceeds ${fileBytesMax} bytes`);
    const usual = file.mode ?? (old?.kind === 'file' ? old.mode : path === keyFile ? 0o600 : 0o644);
    const mode = isConfigFile(path) ? modeForText(bytes.toString(), usual) : usual;
    const content = {bytes, sum: sumOf(bytes)};
    tree.set(path, {kind: 'file', mode, size: bytes.length, source: '', stamp: '', content});
  }
  return tree;
}

function makeRoom(tree: Map<string, Item>, path: string): void {
  if (!isPlainPath(path)) throw new Error('a path is outside of the configuration directory');
  for (const folder of foldersAbove(path)) {
    const {kind} = tree.get(folder) ?? {};
    if (kind !== undefined && kind !== 'folder') throw new Error(`${folder} is not a directory`);
    const mode = folder.split('/')[0] === 'secrets' ? 0o700 : 0o755;
    if (kind === undefined)
      tree.set(folder, {kind: 'folder', mode, size: 0, source: '', stamp: ''});
  }
}
