/**
 * Describes files without their contents. A mark says what a path is, as in `file 644 CHECKSUM`. So
 * two nodes have the same file if they have the same mark. Contents are kept and sent by checksum.
 */

import {createHash} from 'node:crypto';
import {limits} from '../../base/common/limit-table.ts';

export type Kind = 'file' | 'folder' | 'link';
export type Mark = string;
/** Maps paths, relative to the configuration directory, to marks. */
export type Marks = ReadonlyMap<string, Mark>;
/** A path with its new mark. Null removes the path. */
export type Change = readonly [path: string, mark: Mark | null];
/** Maps a checksum to the bytes of a file, or to the target of a link. */
export type Contents = ReadonlyMap<string, Buffer>;

export const keyFile = 'secret.key';
/** Stands for the checksum of a folder, and of a file that is too large to read. */
export const noSum = '-';

export const sumOf = (bytes: Buffer | string): string =>
  createHash('sha256').update(bytes).digest('hex').slice(0, 32);

export const markOf = (kind: Kind, mode: number, sum: string): Mark =>
  `${kind} ${mode.toString(8)} ${sum}`;

export function partsOf(mark: Mark): {kind: Kind; mode: number; sum: string} {
  const [kind, mode = '', sum = noSum] = mark.split(' ');
  return {kind: kind as Kind, mode: Number.parseInt(mode, 8), sum};
}

export const isFolder = (mark: Mark | null | undefined): boolean =>
  mark?.startsWith('folder') === true;

/** Returns the checksums of the contents that these paths need. */
export function sumsIn(changes: Iterable<Change>): readonly string[] {
  const sums = [...changes].map(([, mark]) => (mark === null ? noSum : partsOf(mark).sum));
  return [...new Set(sums)].filter((sum) => sum !== noSum);
}

const byPath = ([left]: Change, [right]: Change): number => (left < right ? -1 : 1);

export const digestOf = (marks: Marks): string => sumOf(JSON.stringify([...marks].sort(byPath)));

/** Returns what turns `from` into `to`. A folder comes before its contents. */
export function changesBetween(from: Marks, to: Marks): readonly Change[] {
  const gone = [...from.keys()].filter((path) => !to.has(path)).map((path): Change => [path, null]);
  return [...gone, ...[...to].filter(([path, mark]) => from.get(path) !== mark)].sort(byPath);
}

export function withChanges(marks: Marks, changes: readonly Change[]): Marks {
  const next = new Map(marks);
  for (const [path, mark] of changes) {
    if (mark === null) next.delete(path);
    else next.set(path, mark);
  }
  return next;
}

/** Returns the folders above a path, the nearest first. */
export function foldersAbove(path: string): readonly string[] {
  const at = path.lastIndexOf('/');
  return at < 0 ? [] : [path.slice(0, at), ...foldersAbove(path.slice(0, at))];
}

/** True for a path that stays in the configuration directory, and is not hidden. */
export function isPlainPath(path: unknown): path is string {
  if (typeof path !== 'string' || path.length > 1_024 || path.includes('\0')) return false;
  const parts = path.split('/');
  const isPlain = parts.every((part) => part !== '' && !part.startsWith('.'));
  return isPlain && parts.length <= limits.files.appliedDepth.most + 1;
}

export const isMark = (mark: unknown): mark is Mark =>
  typeof mark === 'string' && /^(?:file|folder|link) [0-7]{1,3} (?:-|[0-9a-f]{32})$/.test(mark);

export const isChange = (value: unknown): value is Change =>
  Array.isArray(value) && isPlainPath(value[0]) && (value[1] === null || isMark(value[1]));

/** Returns the paths of the changes, without the folders that hold other changed paths. */
export function pathsOf(changes: readonly Change[]): readonly string[] {
  const folders = new Set(changes.flatMap(([path]) => foldersAbove(path)));
  return changes.map(([path]) => path).filter((path) => !folders.has(path));
}

/** Adds the folders that the paths need, and drops paths that lie below a file or a link. */
export function withFolders(marks: Marks): Marks {
  const whole = new Map(marks);
  for (const path of marks.keys()) {
    for (const folder of foldersAbove(path)) {
      if (!whole.has(folder)) whole.set(folder, markOf('folder', 0o755, noSum));
      else if (!isFolder(whole.get(folder))) whole.delete(path);
    }
  }
  return whole;
}
