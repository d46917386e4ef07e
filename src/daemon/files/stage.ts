/**
 * Replaces files in the configuration directory, in a way that survives a crash and a full disk.
 * Everything is written to a staging folder first. Then the list of the changes gets the name
 * `remove`. From that moment on the installation is always completed, at the latest by the next
 * start of the daemon. It only renames and removes, so a reader finds each file whole.
 */

import type {Stats} from 'node:fs';
import {
  chmod,
  lchown,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  symlink,
} from 'node:fs/promises';
import {dirname} from 'node:path';
import {isBackup} from '../../config/edit/bundle.ts';
import {codeOf, isMissing, mapBounded} from '../../base/host/bounded.ts';
import {syncDirectory} from '../../base/host/durable-file.ts';
import type {DaemonOptions} from '../process/options.ts';
import {dropNext, useNext} from './history-file.ts';
import {
  foldersAbove,
  isFolder,
  partsOf,
  type Change,
  type Contents,
  type Kind,
  type Mark,
} from './marks.ts';
import type {Ids} from './owners.ts';
import {parallelMax} from './tree.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export type Place = Pick<DaemonOptions, 'conf' | 'state' | 'nodeName'>;

/** Both paths are relative to the configuration directory. */
export type Move = readonly [from: string, to: string];

export interface Stage {
  readonly conf: string;
  /** The staging folder. It lies in `conf`, because nothing can be renamed between file systems. */
  readonly folder: string;
  /** The state directory, if the next history is installed with the files. */
  readonly state?: string;
}

/**
 * A change. Its file waits in `new`, unless it names another part of the staging folder. A folder
 * gets its owner when it is installed.
 */
export type Step = readonly [...change: Change, from?: 'old' | 'new', owner?: Ids];

/** The list that installs the new files, or the one that takes them back. */
type List = 'staged' | 'back';
type Write = (to: string, path: string, mark: Mark) => Promise<void>;

/** The stage of `ha apply` has the name of the node, because nodes may share the directory. */
export const stageOf = ({conf, state, nodeName}: Place): Stage => ({
  conf,
  state,
  folder: `${conf}/.apply-${nodeName}`,
});

/** The folder that has the new files under their relative paths. */
export const stagedRoot = (place: Place): string => `${stageOf(place).folder}/new`;

/** Stages the files of `ha apply`. */
export async function stageChanges(
  stage: Stage,
  changes: readonly Change[],
  contents: Contents,
  owners: ReadonlyMap<string, Ids> = new Map(),
): Promise<void> {
  if (changes.length === 0) return;
  await stageFiles(stage, 'staged', stepsOf(changes, owners), async (to, path, mark) => {
    // A file that comes without an owner keeps the one that it has here.
    const before = await lookAt(`${stage.conf}/${path}`);
    const kept = before?.isFile() === true && process.geteuid?.() === 0 ? before : undefined;
    const [parts, owner] = [partsOf(mark), owners.get(path) ?? kept];
    await writeStaged(to, {...parts, ...(owner && {owner}), bytes: contents.get(parts.sum)!});
  });
}

export function stepsOf(changes: readonly Change[], owners: ReadonlyMap<string, Ids>): Step[] {
  return changes.map((one): Step => {
    const owner = isFolder(one[1]) ? owners.get(one[0]) : undefined;
    return owner === undefined ? one : [...one, 'new', {uid: owner.uid, gid: owner.gid}];
  });
}

/** Has the files and links written to the staging folder. They are on disk when it resolves. */
export async function stageFiles(
  stage: Stage,
  list: List,
  changes: readonly Step[],
  write: Write,
): Promise<void> {
  const root = `${stage.folder}/${list === 'back' ? 'old' : 'new'}`;
  const coming = changes.flatMap(([path, mark]) => (mark === null ? [] : [{path, mark}]));
  const folders = new Set(
    coming.flatMap(({path, mark}) => [...foldersAbove(path), ...(isFolder(mark) ? [path] : [])]),
  );
  await mkdir(root, {recursive: true, mode: 0o700});
  for (const folder of [...folders].sort()) await mkdir(`${root}/${folder}`, {mode: 0o700});
  const files = coming.filter(({mark}) => !isFolder(mark));
  const failures = await mapBounded(files, parallelMax, ({path, mark}) =>
    write(`${root}/${path}`, path, mark).then(
      () => null,
      // Every write must have ended before the caller removes the folder.
      (error: unknown) => error as Error,
    ),
  );
  const failure = failures.find((one) => one !== null);
  if (failure !== undefined) throw failure;
  const steps = list === 'back' ? changes.map(fromOld) : changes;
  await replaceFile(`${stage.folder}/${list}`, JSON.stringify(steps), {sync: 'content'});
  const written = [...[...folders].map((one) => `${root}/${one}`), root, stage.folder, stage.conf];
  await mapBounded(written, parallelMax, syncDirectory);
}

const fromOld = ([path, mark, , owner]: Step): Step =>
  owner === undefined ? [path, mark, 'old'] : [path, mark, 'old', owner];

export interface Staged {
  readonly kind: Kind;
  readonly mode: number;
  /** The content of a file, or the target of a link. */
  readonly bytes: Buffer;
  readonly owner?: Ids;
  /** The time of modification, ms since 1970. */
  readonly changedMs?: number;
}

export async function writeStaged(to: string, staged: Staged): Promise<void> {
  const {kind, mode, bytes, owner, changedMs} = staged;
  if (kind === 'link') return symlink(bytes, to);
  const file = await open(to, 'wx', 0o600);
  try {
    await file.writeFile(bytes);
    if (owner !== undefined) await file.chown(owner.uid, owner.gid);
    await file.chmod(mode);
    if (changedMs !== undefined) await file.utimes(changedMs / 1_000, changedMs / 1_000);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Adds to the staged files what the installation is to move. */
export async function stageMoves({folder}: Stage, moves: readonly Move[]): Promise<void> {
  if (moves.length > 0) await replaceFile(`${folder}/moves`, JSON.stringify(moves));
}

/** Installs the staged files and the next history. */
export async function installStaged(stage: Stage, changes: readonly Change[]): Promise<void> {
  if (changes.length === 0) return useNext(stage.state!);
  await beginStage(stage, 'staged');
  await finishStage(stage);
}

/** From now on this list is completed, in place of any other that has begun. */
export const beginStage = ({folder}: Stage, list: List): Promise<void> =>
  advance(folder, list, 'remove');

/**
 * Completes an installation that has begun, and drops one that has not. Call this BEFORE the
 * configuration is read.
 */
export async function finishStage(stage: Stage): Promise<void> {
  const hasBegun = await completeStage(stage);
  if (stage.state !== undefined) await (hasBegun ? useNext : dropNext)(stage.state);
  await dropStage(stage);
}

/** Returns false if no installation has begun. Every step may be repeated. */
export async function completeStage(stage: Stage): Promise<boolean> {
  const {conf, folder} = stage;
  const removing = await readList<Step>(`${folder}/remove`);
  if (removing !== null) {
    for (const one of (await readList<Move>(`${folder}/moves`)) ?? []) await move(conf, one);
    const gone = removing.filter(([, mark]) => mark === null);
    for (const [path] of gone.toReversed()) await remove(conf, path);
    await syncParents(conf, gone);
    await advance(folder, 'remove', 'place');
  }
  const placing = removing ?? (await readList<Step>(`${folder}/place`));
  const coming = (placing ?? []).filter(([, mark]) => mark !== null);
  for (const step of coming) await put(stage, step);
  await syncParents(conf, coming);
  return placing !== null;
}

export async function dropStage({conf, folder}: Stage): Promise<void> {
  if ((await lookAt(folder)) === null) return;
  await rm(folder, {recursive: true, force: true});
  await syncDirectory(conf);
}

async function advance(folder: string, from: string, to: string): Promise<void> {
  await rename(`${folder}/${from}`, `${folder}/${to}`);
  await syncDirectory(folder);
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
async function remove(conf: string, relative: string): Promise<void> {
  // Behind a link lie the files of somebody else.
  for (const folder of foldersAbove(relative)) {
    if ((await lookAt(`${conf}/${folder}`))?.isDirectory() !== true) return;
  }
  const path = `${conf}/${relative}`;
  const found = await lookAt(path);
  if (found === null) return;
  if (found.isDirectory() && !(await readdir(path)).every(isBackup)) return;
  await rm(path, {recursive: true, force: true});
}

async function put({conf, folder}: Stage, [path, mark, part, owner]: Step): Promise<void> {
  const [from, to] = [`${folder}/${part ?? 'new'}/${path}`, `${conf}/${path}`];
  const old = await lookAt(to);
  if (isFolder(mark)) {
    if (old?.isDirectory() === false) await rm(to);
    await mkdir(to, {recursive: true, mode: 0o700});
    await chmod(to, partsOf(mark!).mode);
    if (owner !== undefined) await lchown(to, owner.uid, owner.gid);
  } else if ((await lookAt(from)) !== null) {
    if (old?.isDirectory() === true) await rm(to, {recursive: true});
    await mkdir(dirname(to), {recursive: true, mode: 0o700});
    await rename(from, to);
  }
}

async function syncParents(conf: string, changes: readonly Step[]): Promise<void> {
  const folders = new Set(changes.map(([path]) => dirname(`${conf}/${path}`)));
  await mapBounded([...folders], parallelMax, async (folder) => {
    if ((await lookAt(folder)) !== null) await syncDirectory(folder);
  });
}

export async function lookAt(path: string): Promise<Stats | null> {
  try {
    return await lstat(path);
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}
