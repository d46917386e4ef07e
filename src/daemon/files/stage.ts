/**
 * Replaces files in the configuration directory, in a way that survives a crash and a full disk.
 * Everything is written to a staging folder first. Then the list of the changes gets the name
 * `remove`. From that moment on the installation is always completed, at the latest by the next
 * start of the daemon. It only renames and removes, so a reader finds each file whole.
 */

import type {Stats} from 'node:fs';
import {chmod, lstat, mkdir, open, readdir, readFile, rename, rm, symlink} from 'node:fs/promises';
import {dirname} from 'node:path';
import {isBackup} from '../../config/edit/bundle.ts';
import {codeOf, isMissing, mapBounded} from '../../config/io/bounded.ts';
import {replaceWhole, syncDirectory} from '../../base/host/durable-file.ts';
import type {DaemonOptions} from '../process/options.ts';
import {dropNext, useNext} from './history-file.ts';
import {foldersAbove, isFolder, partsOf, type Change, type Contents} from './marks.ts';
import type {Move} from '../apply/moves.ts';
import {parallelMax} from './tree.ts';

export type Place = Pick<DaemonOptions, 'conf' | 'state' | 'nodeName'>;

/** It has the name of the node, because several nodes may share the directory. */
const stageOf = ({conf, nodeName}: Place): string => `${conf}/.apply-${nodeName}`;

/** The folder that has the new files under their relative paths. */
export const stagedRoot = (place: Place): string => `${stageOf(place)}/new`;

/** Writes the new files to the staging folder. They are on disk when the promise resolves. */
export async function stageFiles(
  place: Place,
  changes: readonly Change[],
  contents: Contents,
): Promise<void> {
  if (changes.length === 0) return;
  const root = stagedRoot(place);
  const coming = changes.flatMap(([path, mark]) => (mark === null ? [] : [{path, mark}]));
  const folders = new Set(
    coming.flatMap(({path, mark}) => [...foldersAbove(path), ...(isFolder(mark) ? [path] : [])]),
  );
  await mkdir(root, {recursive: true, mode: 0o700});
  for (const folder of [...folders].sort()) await mkdir(`${root}/${folder}`, {mode: 0o700});
  const failures = await mapBounded(coming, parallelMax, ({path, mark}) =>
    writeStaged({to: `${root}/${path}`, old: `${place.conf}/${path}`, mark}, contents).then(
      () => null,
      // Every write must have ended before the caller removes the folder.
      (error: unknown) => error as Error,
    ),
  );
  const failure = failures.find((one) => one !== null);
  if (failure !== undefined) throw failure;
  await replaceWhole(`${stageOf(place)}/staged`, JSON.stringify(changes));
  const written = [...[...folders].map((one) => `${root}/${one}`), root, place.conf];
  await mapBounded(written, parallelMax, syncDirectory);
}

async function writeStaged(
  {to, old, mark}: {readonly to: string; readonly old: string; readonly mark: string},
  contents: Contents,
): Promise<void> {
  const {kind, mode, sum} = partsOf(mark);
  if (kind === 'link') await symlink(contents.get(sum)!, to);
  if (kind !== 'file') return;
  const file = await open(to, 'wx', 0o600);
  try {
    await file.writeFile(contents.get(sum)!);
    // The numbers of users differ between nodes. So a file keeps the owner that it has here.
    const before = await lookAt(old);
    if (before?.isFile() === true && process.geteuid?.() === 0) {
      await file.chown(before.uid, before.gid);
    }
    await file.chmod(mode);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Adds to the staged files what the installation is to move. */
export async function stageMoves(place: Place, moves: readonly Move[]): Promise<void> {
  if (moves.length === 0) return;
  await replaceWhole(`${stageOf(place)}/moves`, JSON.stringify(moves));
  await syncDirectory(stageOf(place));
}

/** Installs the staged files and the next history. */
export async function installStaged(place: Place, changes: readonly Change[]): Promise<void> {
  if (changes.length === 0) return useNext(place.state);
  await advance(stageOf(place), 'staged', 'remove');
  await finishStage(place);
}

/**
 * Completes an installation that has begun, and drops one that has not. Every step may be repeated.
 * Call this BEFORE the configuration is read.
 */
export async function finishStage(place: Place): Promise<void> {
  const {conf, state} = place;
  const stage = stageOf(place);
  const removing = await readList<Change>(`${stage}/remove`);
  if (removing !== null) {
    for (const one of (await readList<Move>(`${stage}/moves`)) ?? []) await move(conf, one);
    const gone = removing.filter(([, mark]) => mark === null);
    for (const [path] of gone.toReversed()) await remove(`${conf}/${path}`);
    await syncParents(conf, gone);
    // The removals must not be repeated later: a folder in their paths may have become a link.
    await advance(stage, 'remove', 'place');
  }
  const placing = removing ?? (await readList<Change>(`${stage}/place`));
  if (placing === null) await dropNext(state);
  else {
    const coming = placing.filter(([, mark]) => mark !== null);
    for (const [path, mark] of coming) await put(place, path, mark!);
    await syncParents(conf, coming);
    await useNext(state);
  }
  if ((await lookAt(stage)) === null) return;
  await rm(stage, {recursive: true, force: true});
  await syncDirectory(conf);
}

async function advance(stage: string, from: string, to: string): Promise<void> {
  await rename(`${stage}/${from}`, `${stage}/${to}`);
  await syncDirectory(stage);
}

async function readList<One>(path: string): Promise<readonly One[] | null> {
  return (await lookAt(path)) === null ? null : (JSON.parse(await readFile(path, 'utf8')) as One[]);
}

async function move(conf: string, paths: Move): Promise<void> {
  const [from, to] = [`${conf}/${paths[0]}`, `${conf}/${paths[1]}`];
  if ((await lookAt(from)) === null || (await lookAt(to)) !== null) return;
  await mkdir(dirname(to), {recursive: true, mode: 0o700});
  await rename(from, to).catch((error: unknown) => {
    // A mount point can never be moved, and must not keep the daemon from starting.
    if (!['EBUSY', 'EXDEV'].includes(codeOf(error))) throw error;
  });
  await syncDirectory(dirname(to));
}

/** A folder stays if it still holds a file of this node. */
async function remove(path: string): Promise<void> {
  const found = await lookAt(path);
  if (found === null) return;
  if (found.isDirectory() && !(await readdir(path)).every(isBackup)) return;
  await rm(path, {recursive: true, force: true});
}

async function put(place: Place, path: string, mark: string): Promise<void> {
  const [from, to] = [`${stagedRoot(place)}/${path}`, `${place.conf}/${path}`];
  const old = await lookAt(to);
  if (isFolder(mark)) {
    if (old?.isDirectory() === false) await rm(to);
    await mkdir(to, {recursive: true, mode: 0o700});
    await chmod(to, partsOf(mark).mode);
  } else if ((await lookAt(from)) !== null) {
    if (old?.isDirectory() === true) await rm(to, {recursive: true});
    await mkdir(dirname(to), {recursive: true, mode: 0o700});
    await rename(from, to);
  }
}

async function syncParents(conf: string, changes: readonly Change[]): Promise<void> {
  const folders = new Set(changes.map(([path]) => dirname(`${conf}/${path}`)));
  await mapBounded([...folders], parallelMax, async (folder) => {
    if ((await lookAt(folder)) !== null) await syncDirectory(folder);
  });
}

async function lookAt(path: string): Promise<Stats | null> {
  try {
    return await lstat(path);
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}
