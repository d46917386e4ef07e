/** Decides what a node must change to have the files of a generation, and whether it may. */

import {continues, filesOf, headOf, type Generation, type History} from '../files/history.ts';
import {changesBetween, foldersAbove, isFolder, keyFile, markOf, noSum} from '../files/marks.ts';
import type {Change, Marks} from '../files/marks.ts';
import type {Offer} from './source.ts';

export interface Needed {
  readonly changes: readonly Change[];
  /** The local changes that would be lost, each with the mark that the node has now. */
  readonly conflicts: readonly Change[];
}

interface Holder {
  readonly node: string;
  readonly own: History;
  readonly held: Marks;
  /** The configuration files that are symbolic links. `held` has the marks of their targets. */
  readonly links: ReadonlySet<string>;
}

/** The mark of a conflict in which the link is lost, and not the content. */
export const linkMark = markOf('link', 0, noSum);

/** Returns the generations of the offer that the node does not have. */
export function missedOf({history}: Offer, own: History): readonly Generation[] {
  const known = new Set(own.generations.map(({id}) => id));
  return history.generations.slice(history.generations.findLastIndex(({id}) => known.has(id)) + 1);
}

/** Returns the files that the node is to have, with the cluster key if that changes. */
export function targetOf(offer: Offer, own: History): Marks {
  const files = filesOf(offer.history.generations);
  // A node without a history has got its key in another way.
  const missed = missedOf(offer, own).slice(own.generations.length === 0 ? -1 : 0);
  const key = missed.findLast((one) => one.key !== undefined)?.key;
  const isAsked = own.generations.length > 0 || offer.basis !== null;
  return key === undefined || !isAsked ? files : new Map([...files, [keyFile, key]]);
}

/**
 * `held` has the files that the node carries, and those at the paths of the target. A file may be
 * replaced if the author of the change has seen it, which is so if it is as in an older generation.
 */
export function neededFor(offer: Offer, {node, own, held, links}: Holder): Needed {
  const {generations} = offer.history;
  const spared = new Set(generations.at(-1)!.spared);
  const isSpared = (path: string): boolean =>
    [path, ...foldersAbove(path)].some((at) => spared.has(at));
  const changes = changesBetween(held, targetOf(offer, own)).filter(
    ([path, mark]) => mark !== null || !isSpared(path),
  );
  const seen = seenFiles(offer, own, held);
  const overwrites = new Set(
    missedOf(offer, own)
      .flatMap((one) => one.overwrites)
      .filter(([name]) => name === node || name === '*')
      .map(([, path, mark]) => `${path}\0${mark}`),
  );
  const conflicts = changes
    .map(([path]): Change => [path, held.get(path) ?? null])
    .filter(([path, mark]) => {
      if (overwrites.has(`${path}\0${mark}`)) return false;
      if (seen.some((files) => (files.get(path) ?? null) === mark)) return false;
      // A folder is judged by its files, unless its mode was changed.
      if (isFolder(mark)) return seen.some((files) => isFolder(files.get(path)));
      // A node that has never had a generation loses nothing by getting a file that it lacks.
      return mark !== null || own.generations.length > 0;
    });
  // A link may go with its service, but a renamed one would come back as a file.
  const comes = (path: string): boolean => changes.some(([, mark]) => mark === held.get(path));
  const unlinked = changes
    .filter(([path, mark]) => links.has(path) && (mark !== null || comes(path)))
    .filter(([path]) => !overwrites.has(`${path}\0${linkMark}`))
    .map(([path]): Change => [path, linkMark]);
  return {changes, conflicts: [...conflicts, ...unlinked]};
}

function seenFiles({history: {generations}, basis}: Offer, own: History, held: Marks): Marks[] {
  const head = headOf(own);
  const begun = generations.find(({id}) => id === basis);
  // A node that only catches up takes every generation that follows its own.
  const seenUpTo = basis === null ? Infinity : (begun?.number ?? 0);
  const seen = begun === undefined ? [] : [filesOf(generations, begun.id)];
  if (head === null) {
    // The node has lost its history, or has never had one. Its files may be an old generation.
    const older = generations.filter(({number}) => number <= seenUpTo);
    const all = older.map(({id}) => filesOf(generations, id));
    return [...seen, ...all.filter((files) => changesBetween(files, held).length === 0)];
  }
  const isOlder = continues(generations, head) && head.number <= seenUpTo;
  return isOlder ? [...seen, filesOf(own.generations)] : seen;
}
