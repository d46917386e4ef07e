/**
 * The folder of a service may hold what is not carried: large files, hidden ones, and those of one
 * node. When the service is renamed, each node moves its own.
 */

import {lstat, readdir} from 'node:fs/promises';
import {digestOf, isFolder, type Marks} from '../files/marks.ts';
import type {Move} from '../files/stage.ts';

/** The carried files of this node, and those that it is to have. */
export interface Sides {
  readonly held: Marks;
  readonly marks: Marks;
}

/** Guesses the renamed folders: one goes, and one with the same files comes. */
export function alikeFolders({held, marks}: Sides): readonly Move[] {
  const onlyIn = (one: Marks, other: Marks) =>
    Map.groupBy(
      [...one.keys()].filter((path) => /^[^/]+\.d$/.test(path) && !other.has(path)),
      (folder) => {
        const inside = [...one].filter(([path]) => path.startsWith(`${folder}/`));
        return digestOf(new Map(inside.map(([path, mark]) => [path.slice(folder.length), mark])));
      },
    );
  const gone = onlyIn(held, marks);
  if (gone.size === 0) return [];
  const added = onlyIn(marks, held);
  return [...gone].flatMap(([sum, from]): Move[] => {
    const to = added.get(sum) ?? [];
    return from.length === 1 && to.length === 1 ? [[from[0]!, to[0]!]] : [];
  });
}

/** Returns what this node must move so that nothing stays behind in the renamed folders. */
export async function movesFor(
  conf: string,
  folders: readonly Move[],
  sides: Sides,
): Promise<readonly Move[]> {
  const {held, marks} = sides;
  const moves: Move[] = [];
  for (const [from, to] of folders) {
    if (!isFolder(held.get(from)) || marks.has(from) || !isFolder(marks.get(to))) continue;
    for (const name of (await readdir(`${conf}/${from}`)).sort()) {
      const move = [`${from}/${name}`, `${to}/${name}`] as const;
      if (held.has(move[0])) moves.push(...(await movesFor(conf, [move], sides)));
      else if (!marks.has(move[1]) && !(await exists(`${conf}/${move[1]}`))) moves.push(move);
    }
  }
  return moves;
}

const exists = async (path: string): Promise<boolean> =>
  (await lstat(path).catch(() => null)) !== null;
