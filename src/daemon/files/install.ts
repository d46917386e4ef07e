/**
 * An installation that can be taken back: of the files of a service, or of those that `ha join`
 * brings. The way back is staged together with the new files, so it needs no space later.
 */

import {link, readdir, readlink, symlink} from 'node:fs/promises';
import {isLeftOut, modeMax, rootNames, type Bundle} from '../../config/edit/bundle.ts';
import {isMissing} from '../../base/host/bounded.ts';
import {isFolder, markOf, noSum, partsOf, type Change, type Marks} from './marks.ts';
import type {Ids} from './owners.ts';
import {
  beginStage,
  completeStage,
  dropStage,
  finishStage,
  lookAt,
  stageFiles,
  stepsOf,
  writeStaged,
  type Stage,
  type Staged,
} from './stage.ts';

export interface Installation {
  /** Puts the new files in place. If that fails, it restores the old ones and rejects. */
  place(): Promise<void>;
  /** Ends the installation, and keeps the files that are in place. */
  keep(): Promise<void>;
  /** Ends it, and restores the old files. */
  undo(): Promise<void>;
}

/** The name of a service's staging directory is this, followed by the service's name. */
export const stagePrefix = '.sync-';

/** Stages `entries` to replace all that is `held`. In both a folder comes before its contents. */
export async function stageEntries(
  stage: Stage,
  entries: ReadonlyMap<string, Staged>,
  held: Marks = new Map(),
): Promise<Installation> {
  const coming = new Map(
    [...entries].map(([path, {kind, mode}]) => [path, markOf(kind, mode, noSum)]),
  );
  const replacing = (old: Marks, next: Marks): readonly Change[] => [
    ...[...old.keys()].filter((path) => !next.has(path)).map((path): Change => [path, null]),
    ...next,
  ];
  const [owners, former] = [new Map<string, Ids>(), new Map<string, Ids>()];
  for (const [path, {owner}] of entries) {
    if (owner === undefined) continue;
    owners.set(path, owner);
    former.set(path, (await lookAt(`${stage.conf}/${path}`)) ?? owner);
  }
  try {
    await stageFiles(
      stage,
      'back',
      stepsOf(replacing(coming, held), former),
      async (to, path, mark) => {
        const old = `${stage.conf}/${path}`;
        // A second name keeps owner and times. Some systems would follow a link to make it.
        await (partsOf(mark).kind === 'link' ? symlink(await readlink(old), to) : link(old, to));
      },
    );
    await stageFiles(stage, 'staged', stepsOf(replacing(held, coming), owners), (to, path) =>
      writeStaged(to, entries.get(path)!),
    );
  } catch (error) {
    await dropStage(stage);
    throw error;
  }
  const undo = async (): Promise<void> => {
    await beginStage(stage, 'back');
    await finishStage(stage);
  };
  const place = async (): Promise<void> => {
    try {
      await beginStage(stage, 'staged');
      await completeStage(stage);
    } catch (error) {
      await undo();
      throw error;
    }
  };
  return {place, undo, keep: () => dropStage(stage)};
}

/** Puts the files of a service in place. If this fails, it restores the old files and rejects. */
export async function installBundle(
  conf: string,
  {service, entries}: Bundle,
): Promise<Omit<Installation, 'place'>> {
  const stage = {conf, folder: `${conf}/${stagePrefix}${service}`};
  // An interrupted installation may hold the only copy of the old files.
  await finishStage(stage);
  const coming = new Map(
    entries.map(({path, content, kind, mode, changedMs}) => {
      const bytes = Buffer.from(content, kind === 'link' ? 'utf8' : 'base64');
      return [path, {kind, mode, changedMs, bytes}];
    }),
  );
  const held = new Map<string, string>();
  const hold = async (path: string): Promise<void> => {
    const mark = await markAt(`${conf}/${path}`);
    if (mark !== null) held.set(path, mark);
    if (!isFolder(mark)) return;
    for (const name of await readdir(`${conf}/${path}`)) {
      // What is never copied stays, unless its folder goes.
      if (!isLeftOut(name) || coming.get(path)?.kind !== 'folder') await hold(`${path}/${name}`);
    }
  };
  for (const name of rootNames(service)) await hold(name);
  const installation = await stageEntries(stage, coming, held);
  await installation.place();
  return installation;
}

/** Finishes what a crash has interrupted. Call this BEFORE the configuration is read. */
export async function finishInstalls(conf: string): Promise<void> {
  const names = await readdir(conf).catch((error: unknown) => {
    if (isMissing(error)) return [];
    throw error;
  });
  for (const name of names.filter((one) => one.startsWith(stagePrefix))) {
    await finishStage({conf, folder: `${conf}/${name}`});
  }
}

export async function markAt(path: string): Promise<string | null> {
  const found = await lookAt(path);
  if (found === null) return null;
  const kind = found.isDirectory() ? 'folder' : found.isSymbolicLink() ? 'link' : 'file';
  return markOf(kind, found.mode & modeMax, noSum);
}
