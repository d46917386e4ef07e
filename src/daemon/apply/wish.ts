/** Works out which files an operator wants to have in force. */

import type {Edits} from '../../operator/control/apply-types.ts';
import {readMarks, snapshotOf, type Snapshot} from '../files/carried.ts';
import type {Parts} from './catch-up.ts';
import {filesOf, type Generation, type History, type Overwrite} from '../files/history.ts';
import {changesBetween, digestOf, keyFile, partsOf, type Mark} from '../files/marks.ts';
import {ownersOf, type Owners} from '../files/owners.ts';
import {withEdits, type Tree} from '../files/tree.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import {readInChild} from '../files/reader.ts';

export interface Wish {
  readonly files: Pick<Snapshot, 'marks' | 'digest' | 'contents' | 'spared' | 'unnamed'>;
  /** The local changes of this node that the operator's edits build on. */
  readonly overwrites: readonly Overwrite[];
  readonly owners: Owners;
  /** Set if the cluster key changes. */
  readonly key?: Mark;
  readonly what: string | null;
}

/** Returns the files of this node with the edits. Rejects if that is not possible. */
export async function editedFiles({ports, files}: Parts, edits: Edits): Promise<Wish> {
  const disk = await files.read();
  const before = files.tree;
  // A file that is written anew keeps the owner of the one that it replaces.
  const ownersIn = (tree: Tree, {marks}: Snapshot): Promise<Owners> =>
    ownersOf(marks.keys(), (path) => tree.get(path)?.source || `${ports.place.conf}/${path}`);
  if (edits.write.length + edits.move.length === 0)
    return {files: disk, owners: await ownersIn(before, disk), overwrites: [], what: null};
  const tree = withEdits(before, edits);
  const carried = filesOf(files.history.generations);
  const written = new Set(edits.write.map(([path]) => path));
  const kept = {has: (path: string) => carried.has(path) || written.has(path)};
  const edited = await snapshotOf(tree, ports.place.conf, kept);
  const own = [...written].find((path) => edited.spared.has(path) && tree.has(path));
  if (own !== undefined) throw new Error(`${own} is not carried: ${edited.spared.get(own)}`);
  const paths = changesBetween(disk.marks, edited.marks).map(([path]) => path);
  const {marks: found} = await readMarks(before, [...paths, keyFile]);
  const overwrites = paths.map((path): Overwrite => [ports.node, path, found.get(path) ?? null]);
  const key = await readMarks(tree, written.has(keyFile) ? [keyFile] : []);
  const mark = key.marks.get(keyFile);
  const owners = await ownersIn(tree, edited);
  if (mark === undefined) return {files: edited, owners, overwrites, what: null};
  return {
    owners,
    files: {...edited, contents: new Map([...edited.contents, ...key.contents])},
    overwrites: [...overwrites, ['*', keyFile, found.get(keyFile) ?? null]],
    key: mark,
    what: null,
  };
}

/** Returns an old generation; for 0, the last one before the head that has other files. */
export function generationNumbered({generations}: History, number: number): Generation | null {
  const digest = generations.at(-1)?.digest;
  const isMeant = (one: Generation): boolean =>
    number === 0 ? one.kind !== 'replaced' && one.digest !== digest : one.number === number;
  return generations.findLast(isMeant) ?? null;
}

/** Returns the files of an old generation. The cluster key is never among them. */
export function formerFiles({generations, contents}: History, old: Generation): Wish {
  const marks = filesOf(generations, old.id);
  // What belongs to a single node now must survive the way back.
  const own = [...old.spared, ...generations.at(-1)!.spared].filter((path) => !marks.has(path));
  const spared = new Map(own.map((path) => [path, 'it is specific to one node']));
  const files = {marks, digest: digestOf(marks), contents, spared, unnamed: []};
  const upTo = generations.slice(0, generations.indexOf(old) + 1);
  const owners = new Map(upTo.findLast((one) => one.owners)?.owners);
  return {files, owners, overwrites: [], what: `back to version ${old.number}`};
}

/** Returns the nodes that the wished configuration has. Rejects if they can not be read. */
export async function nodesOf({ports}: Parts, {files}: Wish): Promise<readonly string[]> {
  const {marks, contents} = files;
  const texts = new Map(
    [clusterFile, 'nodes'].flatMap((name) => {
      const bytes = contents.get(partsOf(marks.get(name) ?? '').sum);
      return marks.has(name) && bytes !== undefined ? [[name, bytes.toString()] as const] : [];
    }),
  );
  const source = {directory: ports.place.conf, nodeName: ports.node, given: {texts, lost: []}};
  const read = await readInChild(source);
  if (!read.ok) throw new Error(read.error.lines.join('\n'));
  return read.value.nodes;
}
