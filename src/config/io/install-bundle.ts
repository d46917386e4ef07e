/**
 * Replaces the files of a service with files that another node sent, in a way that survives a
 * crash. First the new files are written to a staging folder. Then an "intent file" is written,
 * which lists what will be replaced. From that point on the installation is always completed: if a
 * crash interrupts it, `finishInstalls` does the rest.
 *
 * Each launcher is replaced by an atomic rename, so a process that runs it meanwhile gets either
 * the old or the new launcher.
 */

import {constants} from 'node:fs';
import {
  chmod,
  link,
  lstat,
  mkdir,
  open,
  readFile,
  readdir,
  readlink,
  rename,
  rm,
  rmdir,
  symlink,
} from 'node:fs/promises';
import type {FileHandle} from 'node:fs/promises';
import {dirname} from 'node:path';
import {isLeftOut, rootNames, type Bundle, type BundleEntry} from '../edit/bundle.ts';
import {isMissing} from './bounded.ts';

/** The result of an installation, which can be kept or undone. */
export interface Installed {
  /** Deletes the old files. */
  keep(): Promise<void>;
  /** Restores the old files. */
  undo(): Promise<void>;
}

interface Intent {
  readonly service: string;
  /**
   * `forth` while the new files are being installed, `back` while the old ones are being restored.
   */
  readonly direction: 'forth' | 'back';
  /** Paths of the new files. A folder comes before its contents. */
  readonly entries: readonly Pick<BundleEntry, 'path' | 'kind' | 'mode'>[];
  /** Existing paths that are removed, because the new files do not include them. */
  readonly surplus: readonly string[];
  /** Existing paths that are replaced or removed. */
  readonly held: readonly string[];
}

const stagePrefix = '.sync-';
const intentName = 'intent.json';

interface Stage {
  readonly directory: string;
  readonly path: string;
  readonly intent: Intent;
}

/** Installs the files. If this fails, restores the old files and rejects. */
export async function installBundle(directory: string, bundle: Bundle): Promise<Installed> {
  const name = `${stagePrefix}${bundle.service}`;
  const path = `${directory}/${name}`;
  // An interrupted installation may hold the only copy of the old files. So it is completed before
  // a new installation begins.
  await finishInstall(directory, name);
  try {
    await mkdir(`${path}/old`, {recursive: true, mode: 0o700});
    await mkdir(`${path}/new`, {mode: 0o700});
    await writeNew(`${path}/new`, bundle);
  } catch (error) {
    await rm(path, {recursive: true, force: true});
    throw error;
  }
  const here = await listOwn(directory, bundle.service);
  const coming = new Set(bundle.entries.map((entry) => entry.path));
  const intent: Intent = {
    service: bundle.service,
    direction: 'forth',
    entries: bundle.entries.map(({path: one, kind, mode}) => ({path: one, kind, mode})),
    surplus: here.filter((one) => !coming.has(one)),
    held: here,
  };
  const stage = {directory, path, intent};
  const undo = async (): Promise<void> => {
    const back: Intent = {...intent, direction: 'back'};
    await writeIntent(stage, back);
    await goBack({...stage, intent: back});
    await rm(path, {recursive: true, force: true});
  };
  try {
    await writeIntent(stage, intent);
    await goForth(stage);
  } catch (error) {
    await undo();
    throw error;
  }
  return {keep: () => rm(path, {recursive: true, force: true}), undo};
}

/**
 * Finishes the installations that a crash has interrupted. Call this before the configuration is
 * read.
 */
export async function finishInstalls(directory: string): Promise<readonly string[]> {
  const names = await namesIn(directory);
  const finished: string[] = [];
  for (const name of names.filter((one) => one.startsWith(stagePrefix))) {
    const service = await finishInstall(directory, name);
    if (service !== null) finished.push(service);
  }
  return finished;
}

/**
 * Completes an installation that a crash has interrupted. If the crash interrupted a rollback,
 * completes the rollback instead. Returns the service, or null if there was nothing to do.
 */
async function finishInstall(directory: string, name: string): Promise<string | null> {
  const path = `${directory}/${name}`;
  const intent = await readIntent(path, name.slice(stagePrefix.length));
  if (intent !== null) {
    const stage = {directory, path, intent};
    await (intent.direction === 'forth' ? goForth(stage) : goBack(stage));
  }
  await rm(path, {recursive: true, force: true});
  return intent?.service ?? null;
}

async function writeNew(root: string, {entries}: Bundle): Promise<void> {
  for (const {path, kind, content, mode, changedMs} of entries) {
    const whole = `${root}/${path}`;
    if (kind === 'folder') await mkdir(whole, {mode: 0o700});
    else if (kind === 'link') await symlink(content, whole);
    else {
      await withFile(await open(whole, 'wx', 0o600), async (file) => {
        await file.writeFile(Buffer.from(content, 'base64'));
        await file.chmod(mode);
        await file.utimes(changedMs / 1_000, changedMs / 1_000);
        await file.sync();
      });
    }
  }
  for (const {path, kind} of entries) if (kind === 'folder') await syncFolder(`${root}/${path}`);
  await syncFolder(root);
}

/**
 * Writes the intent file, which lists what will be replaced, to disk. Once it is written, the
 * installation or its rollback is always completed. If this process crashes, `finishInstalls`
 * completes it later.
 */
async function writeIntent({path, directory}: Stage, intent: Intent): Promise<void> {
  const beside = `${path}/${intentName}.new`;
  await withFile(await open(beside, 'w', 0o600), async (file) => {
    await file.writeFile(JSON.stringify(intent));
    await file.sync();
  });
  await rename(beside, `${path}/${intentName}`);
  await syncFolder(path);
  await syncFolder(directory);
}

/**
 * Reads the intent file of an interrupted installation. Returns null if the file is missing or
 * incomplete, or belongs to another service.
 */
async function readIntent(path: string, service: string): Promise<Intent | null> {
  try {
    const intent = JSON.parse(await readFile(`${path}/${intentName}`, 'utf8')) as Intent;
    return intent.service === service && Array.isArray(intent.entries) ? intent : null;
  } catch {
    return null; // Without an intent file, nothing has been replaced yet.
  }
}

/**
 * Moves the new files into place. After a crash this runs again from the start, so every step must
 * be safe to repeat.
 */
async function goForth({directory, path: stage, intent}: Stage): Promise<void> {
  for (const path of intent.surplus.toReversed()) await putAside(stage, directory, path);
  for (const {path, kind, mode} of intent.entries) {
    const target = `${directory}/${path}`;
    const now = await kindOf(target);
    if (kind === 'folder') {
      if (now !== null && now !== 'folder') await putAside(stage, directory, path);
      if (now !== 'folder') await mkdir(target, {mode});
      await chmod(target, mode);
    } else if (await exists(`${stage}/new/${path}`)) {
      if (now === 'folder') await putAside(stage, directory, path);
      else if (now !== null) await keepCopy(stage, directory, path);
      await rename(`${stage}/new/${path}`, target);
    }
  }
  // Fsync the backup (`old`) first, and the configuration directory second. Otherwise a crash could
  // leave the old files replaced while their backup is not on disk.
  await syncTree(`${stage}/old`);
  await syncFolders(directory, intent);
}

async function goBack({directory, path: stage, intent}: Stage): Promise<void> {
  const held = new Set(intent.held);
  for (const {path, kind} of intent.entries.toReversed()) {
    const wasFolder =
      kind === 'folder' && held.has(path) && !(await exists(`${stage}/old/${path}`));
    if (!held.has(path)) await rm(`${directory}/${path}`, {recursive: true, force: true});
    else if (!wasFolder) await bringBack(stage, directory, path);
  }
  for (const path of intent.held) await bringBack(stage, directory, path);
  await syncFolders(directory, intent);
}

async function bringBack(stage: string, directory: string, path: string): Promise<void> {
  const old = `${stage}/old/${path}`;
  const kind = await kindOf(old);
  if (kind === null) return;
  const target = `${directory}/${path}`;
  if (kind === 'folder') {
    if ((await kindOf(target)) !== 'folder') {
      await rm(target, {recursive: true, force: true});
      await rename(old, target);
    }
    return;
  }
  if ((await kindOf(target)) === 'folder') await rm(target, {recursive: true, force: true});
  await mkdir(dirname(target), {recursive: true});
  await rename(old, target);
}

/** Moves a file or folder into the folder with the old files. */
async function putAside(stage: string, directory: string, path: string): Promise<void> {
  if (!(await exists(`${directory}/${path}`))) return;
  const old = `${stage}/old/${path}`;
  await mkdir(dirname(old), {recursive: true});
  if ((await kindOf(old)) === 'folder') {
    // A folder with this path already exists in the backup, because its files were moved there one
    // by one. The original folder may still hold files that are never part of a bundle, such as
    // editor backups. If so, move it into the backup under the name `.rest`.
    const isEmpty = (await namesIn(`${directory}/${path}`)).length === 0;
    if (isEmpty) await rmdir(`${directory}/${path}`);
    else await rename(`${directory}/${path}`, `${old}/.rest`);
    return;
  }
  await rename(`${directory}/${path}`, old);
}

/**
 * Saves a backup of a file that is about to be replaced. The backup goes into the folder `old`
 * below `stage`. It is a hard link to the file, or a copy of the link if the file is a symbolic
 * link.
 */
async function keepCopy(stage: string, directory: string, path: string): Promise<void> {
  const old = `${stage}/old/${path}`;
  if (await exists(old)) return;
  await mkdir(dirname(old), {recursive: true});
  const target = `${directory}/${path}`;
  if ((await kindOf(target)) === 'link') await symlink(await readlink(target), old);
  else await link(target, old);
}

/** Lists the service's existing files, folders before their contents. Links are not followed. */
async function listOwn(directory: string, service: string): Promise<readonly string[]> {
  const found: string[] = [];
  const add = async (path: string): Promise<void> => {
    const kind = await kindOf(`${directory}/${path}`);
    if (kind === null) return;
    found.push(path);
    if (kind !== 'folder') return;
    for (const name of await namesIn(`${directory}/${path}`)) {
      if (!isLeftOut(name)) await add(`${path}/${name}`);
    }
  };
  for (const name of rootNames(service)) await add(name);
  return found;
}

async function kindOf(path: string): Promise<'file' | 'folder' | 'link' | null> {
  try {
    const stat = await lstat(path);
    if (stat.isSymbolicLink()) return 'link';
    return stat.isDirectory() ? 'folder' : 'file';
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

async function exists(path: string): Promise<boolean> {
  return (await kindOf(path)) !== null;
}

async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return (await readdir(path)).sort();
  } catch (error) {
    if (isMissing(error)) return [];
    throw error;
  }
}

async function syncFolders(directory: string, {entries}: Intent): Promise<void> {
  for (const {path, kind} of entries) {
    const whole = `${directory}/${path}`;
    if (kind === 'folder' && (await kindOf(whole)) === 'folder') await syncFolder(whole);
  }
  await syncFolder(directory);
}

async function syncTree(path: string): Promise<void> {
  for (const name of await namesIn(path)) {
    const whole = `${path}/${name}`;
    if ((await kindOf(whole)) === 'folder') await syncTree(whole);
  }
  await syncFolder(path);
}

async function syncFolder(path: string): Promise<void> {
  await withFile(await open(path, constants.O_RDONLY), (folder) => folder.sync());
}

/**
 * Calls `work` with the file, and closes the file even after an error. Otherwise file handles would
 * leak.
 */
async function withFile(
  file: FileHandle,
  work: (file: FileHandle) => Promise<void>,
): Promise<void> {
  try {
    await work(file);
  } finally {
    await file.close();
  }
}
