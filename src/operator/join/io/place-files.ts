/**
 * Installs the cluster's files on the joining machine, either all of them or none. The files are
 * first written under hidden names. They get their final names only after the inviting node has
 * confirmed the join. Nothing that exists is replaced.
 */

import {randomBytes} from 'node:crypto';
import {link, lstat, mkdir, open, readFile, readlink, rmdir} from 'node:fs/promises';
import {chmod, symlink, unlink} from 'node:fs/promises';
import {dirname} from 'node:path';
import type {JoinEntry, JoinFile} from '../messages.ts';

export interface StagedFiles {
  /**
   * Gives the files their final names. If a different file already has one of these names, throws
   * an error and places no file.
   */
  place(): Promise<void>;
  /** Removes the hidden files. */
  drop(): Promise<void>;
}

export interface Staging extends StagedFiles {
  /** The names in `more` under which this machine has something else, which it keeps. */
  readonly kept: readonly string[];
}

const secretMode = 0o600;

export async function stageFiles(
  directory: string,
  files: readonly JoinFile[],
  more: readonly JoinEntry[] = [],
): Promise<Staging> {
  await mkdir(directory, {recursive: true, mode: 0o755});
  for (const file of files) await isThere(directory, file);
  const {wanted, kept} = await sortOut(directory, more);
  const entries: readonly JoinEntry[] = [...wanted, ...files];
  const suffix = randomBytes(6).toString('hex');
  const hidden = (index: number): string => `${directory}/.join.${suffix}.${index}`;
  const written: string[] = [];
  const drop = async (): Promise<void> => {
    for (const path of written.splice(0)) await unlink(path);
  };
  try {
    for (const [index, {name, mode, base64, type}] of entries.entries()) {
      if (type !== undefined) continue;
      const file = await open(hidden(index), 'wx', secretMode);
      written.push(hidden(index));
      try {
        await file.writeFile(Buffer.from(base64, 'base64'));
        await file.chmod(name === 'secret.key' ? secretMode : mode);
        await file.sync();
      } finally {
        await file.close();
      }
    }
  } catch (error) {
    await drop();
    throw error;
  }
  const place = async (): Promise<void> => {
    try {
      await placeAll(directory, entries, hidden);
    } finally {
      await drop();
    }
  };
  return {place, drop, kept};
}

/**
 * Finds the entries that can be placed. Each lies in a real folder that came before it, so that no
 * link leads it out of the directory.
 */
async function sortOut(
  directory: string,
  more: readonly JoinEntry[],
): Promise<{readonly wanted: readonly JoinEntry[]; readonly kept: readonly string[]}> {
  const folders = new Set(['.']);
  const wanted: JoinEntry[] = [];
  const kept: string[] = [];
  for (const entry of more) {
    if (!folders.has(dirname(entry.name)) || (await standing(directory, entry)) === 'other') {
      kept.push(entry.name);
      continue;
    }
    wanted.push(entry);
    if (entry.type === 'folder') folders.add(entry.name);
  }
  return {wanted, kept};
}

async function placeAll(
  directory: string,
  entries: readonly JoinEntry[],
  hidden: (index: number) => string,
): Promise<void> {
  const placed: JoinEntry[] = [];
  try {
    for (const [index, entry] of entries.entries()) {
      if (await isThere(directory, entry)) continue;
      const path = `${directory}/${entry.name}`;
      if (entry.type === 'folder') await mkdir(path, 0o700);
      else if (entry.type === 'link') await symlink(Buffer.from(entry.base64, 'base64'), path);
      // Use a hard link instead of a rename, because a link never overwrites an existing file.
      else await link(hidden(index), path);
      placed.push(entry);
      if (entry.type === 'folder') await chmod(path, entry.mode);
    }
    for (const name of new Set(placed.map((entry) => dirname(entry.name)))) {
      const folder = await open(`${directory}/${name}`);
      await folder.sync();
      await folder.close();
    }
  } catch (error) {
    for (const {name, type} of placed.toReversed()) {
      await (type === 'folder' ? rmdir : unlink)(`${directory}/${name}`);
    }
    throw error;
  }
}

async function standing(
  directory: string,
  {name, base64, type}: JoinEntry,
): Promise<'missing' | 'same' | 'other'> {
  const path = `${directory}/${name}`;
  const facts = await lstat(path).catch(() => null);
  if (facts === null) return 'missing';
  if (type === 'folder') return facts.isDirectory() ? 'same' : 'other';
  if (!(type === 'link' ? facts.isSymbolicLink() : facts.isFile())) return 'other';
  const content = await (type === 'link' ? readlink(path, 'buffer') : readFile(path));
  return content.equals(Buffer.from(base64, 'base64')) ? 'same' : 'other';
}

/**
 * True if the entry already exists with the same content. Throws if something else exists under
 * that name.
 */
async function isThere(directory: string, entry: JoinEntry): Promise<boolean> {
  const found = await standing(directory, entry);
  if (found !== 'other') return found === 'same';
  const path = `${directory}/${entry.name}`;
  throw new Error(`${path} already exists with different content. Move it away first`);
}
