/**
 * Installs the cluster's files on the joining machine, either all of them or none. They are staged
 * first, and put in place when the inviting node has confirmed the join. Nothing that exists is
 * replaced.
 */

import {randomBytes} from 'node:crypto';
import {
  chmod,
  lchown,
  link,
  lstat,
  mkdir,
  readFile,
  readlink,
  rmdir,
  symlink,
  unlink,
} from 'node:fs/promises';
import {dirname} from 'node:path';
import {syncDirectory} from '../../base/host/durable-file.ts';
import {stageEntries} from '../../daemon/files/install.ts';
import {idsOfEntries, type Ids} from '../../daemon/files/owners.ts';
import type {Staged} from '../../daemon/files/stage.ts';
import type {StagedFiles} from '../../operator/join/io/sessions.ts';
import type {JoinEntry, JoinFile} from '../../operator/join/messages.ts';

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
  const {wanted, kept} = await sortOut(directory, more);
  const all: readonly JoinEntry[] = [...wanted, ...files];
  const listed = wanted.map((one) => ({
    ...one,
    path: one.name,
    kind: one.type ?? ('file' as const),
  }));
  const ids = await idsOfEntries(directory, listed);
  if (!ids.ok) throw new Error(ids.error);
  const entries = new Map<string, Staged>();
  for (const entry of all) {
    if (await isThere(directory, entry)) continue;
    const {name, type: kind = 'file', base64} = entry;
    const mode = name === 'secret.key' ? secretMode : entry.mode;
    const owner = ids.value.get(name);
    entries.set(name, {kind, mode, bytes: Buffer.from(base64, 'base64'), ...(owner && {owner})});
  }
  const folder = `${directory}/.join.${randomBytes(6).toString('hex')}`;
  const installation = await stageEntries({conf: directory, folder}, entries);
  const drop = (): Promise<void> => installation.keep();
  const place = async (): Promise<void> => {
    try {
      await placeAll(directory, all, `${folder}/new`, ids.value);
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

/** Unlike the rename of other installations, each of these calls fails if its name is taken. */
async function placeAll(
  directory: string,
  entries: readonly JoinEntry[],
  staged: string,
  owners: ReadonlyMap<string, Ids>,
): Promise<void> {
  const placed: JoinEntry[] = [];
  try {
    for (const entry of entries) {
      if (await isThere(directory, entry)) continue;
      const path = `${directory}/${entry.name}`;
      if (entry.type === 'folder') await mkdir(path, 0o700);
      else if (entry.type === 'link') await symlink(Buffer.from(entry.base64, 'base64'), path);
      else await link(`${staged}/${entry.name}`, path);
      placed.push(entry);
      if (entry.type !== 'folder') continue;
      await chmod(path, entry.mode);
      const owner = owners.get(entry.name);
      if (owner !== undefined) await lchown(path, owner.uid, owner.gid);
    }
    for (const name of new Set(placed.map((entry) => dirname(entry.name)))) {
      await syncDirectory(`${directory}/${name}`);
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
