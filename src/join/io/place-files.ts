/**
 * Installs the cluster's files on the joining machine, either all of them or none. The files are
 * first written under hidden names. They get their final names only after the inviting node has
 * confirmed the join.
 */

import {randomBytes} from 'node:crypto';
import {link, lstat, mkdir, open, readFile, unlink} from 'node:fs/promises';
import type {JoinFile} from '../messages.ts';

export interface StagedFiles {
  /**
   * Gives the files their final names. If a different file already has one of these names, throws
   * an error and places no file.
   */
  place(): Promise<void>;
  /** Removes the hidden files. */
  drop(): Promise<void>;
}

const secretMode = 0o600;

export async function stageFiles(
  directory: string,
  files: readonly JoinFile[],
): Promise<StagedFiles> {
  await mkdir(directory, {recursive: true, mode: 0o755});
  for (const file of files) await isThere(directory, file);
  const suffix = randomBytes(6).toString('hex');
  const hidden = (name: string): string => `${directory}/.${name}.${suffix}`;
  const written: string[] = [];
  const drop = async (): Promise<void> => {
    for (const path of written.splice(0)) await unlink(path);
  };
  try {
    for (const {name, mode, base64} of files) {
      const file = await open(hidden(name), 'wx', secretMode);
      written.push(hidden(name));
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
    const placed: string[] = [];
    try {
      for (const file of files) {
        if (await isThere(directory, file)) continue;
        const path = `${directory}/${file.name}`;
        // Use a hard link instead of a rename, because a link never overwrites an existing file.
        await link(hidden(file.name), path);
        placed.push(path);
      }
      const folder = await open(directory);
      await folder.sync();
      await folder.close();
    } catch (error) {
      for (const path of placed) await unlink(path);
      throw error;
    } finally {
      await drop();
    }
  };
  return {place, drop};
}

/**
 * True if the file already exists with the same content. Throws if something else exists under that
 * name.
 */
async function isThere(directory: string, {name, base64}: JoinFile): Promise<boolean> {
  const path = `${directory}/${name}`;
  const facts = await lstat(path).catch(() => null);
  if (facts === null) return false;
  const same = facts.isFile() && (await readFile(path)).equals(Buffer.from(base64, 'base64'));
  if (!same) throw new Error(`${path} already exists with different content. Move it away first`);
  return true;
}
