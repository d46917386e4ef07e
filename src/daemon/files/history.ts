/**
 * The generations of the configuration. Each one lists what it has changed, and the oldest one
 * lists all of its files. The newest one is called the head.
 */

import {randomBytes} from 'node:crypto';
import type {GenerationView} from '../../operator/control/apply-types.ts';
import {limits} from '../../base/common/limit-table.ts';
import {changesBetween, digestOf, isChange, isMark, isPlainPath, keyFile} from './marks.ts';
import {sumsIn, withChanges, type Change, type Contents, type Mark, type Marks} from './marks.ts';

export interface Generation extends GenerationView {
  /** Random. Nodes that could not hear each other may have used the same number. */
  readonly id: string;
  readonly changes: readonly Change[];
  /** Paths that belong to single nodes. They are not removed, although it does not have them. */
  readonly spared: readonly string[];
  /** Local changes that its author has decided to overwrite. `*` stands for every node. */
  readonly overwrites: readonly Overwrite[];
  /** Set if it has replaced the cluster key. The history never holds the key itself. */
  readonly key?: Mark;
  /** The paths that do not belong to root, or once did not. The others keep their owners. */
  readonly owners?: readonly (readonly [path: string, owner: string])[];
}

export type Overwrite = readonly [node: string, path: string, mark: Mark | null];

export interface History {
  readonly generations: readonly Generation[];
  readonly contents: Contents;
}

export const noHistory: History = {generations: [], contents: new Map()};

export const newId = (): string => randomBytes(8).toString('hex');

export const headOf = ({generations}: History): Generation | null => generations.at(-1) ?? null;

/** The number of the last generation that `ha apply` has made; 0 if there is none. */
export const lastApplied = ({generations}: History): number =>
  generations.findLast(({kind}) => kind === 'apply')?.number ?? 0;

const folded = new WeakMap<Generation, Marks>();

/** Returns the files of a generation; by default those of the head. */
export function filesOf(generations: readonly Generation[], id?: string): Marks {
  const end = id === undefined ? generations.length : generations.findIndex((g) => g.id === id) + 1;
  const last = generations[end - 1];
  if (last === undefined) return new Map();
  const changes = (): readonly Change[] => generations.slice(0, end).flatMap((one) => one.changes);
  const marks = folded.get(last) ?? withChanges(new Map(), changes());
  if (end === generations.length) folded.set(last, marks);
  return marks;
}

type Fields = Pick<Generation, 'author' | 'node' | 'at' | 'what' | 'kind'> & Partial<Generation>;

/** Appends a generation that has these files. */
export function withGeneration(
  {generations, contents}: History,
  files: {readonly marks: Marks; readonly contents: Contents},
  fields: Fields,
): History {
  const next: Generation = {
    id: newId(),
    digest: digestOf(files.marks),
    changes: changesBetween(filesOf(generations), files.marks),
    spared: [],
    overwrites: [],
    ...fields,
    number: Math.max(fields.number ?? 0, (generations.at(-1)?.number ?? 0) + 1),
  };
  return {generations: [...generations, next], contents: new Map([...contents, ...files.contents])};
}

/** The most changes in all generations together. So many still fit into one answer to a peer. */
const changesMax = 3 * limits.files.appliedFiles.most;

/** Forgets the oldest generations until the history is within its limits. */
export function pruned({generations, contents}: History): History {
  const {generations: count, historyBytes} = limits.files;
  for (let kept = generations; ;) {
    const changes = kept.flatMap((one) => one.changes);
    const used = sumsIn(changes).map((sum) => [sum, contents.get(sum)!] as const);
    const bytes = used.reduce((sum, [, content]) => sum + content.length, 0);
    const fits = kept.length <= count.most && bytes <= historyBytes.most;
    const [, second, ...rest] = kept;
    if (second === undefined || (fits && changes.length <= changesMax)) {
      return {generations: kept, contents: new Map(used)};
    }
    kept = [{...second, changes: changesBetween(new Map(), filesOf(kept, second.id))}, ...rest];
  }
}

/** True if the generations continue from `old`, or if `old` is older than all of them. */
export function continues(
  generations: readonly Generation[],
  old: Pick<Generation, 'id' | 'number'>,
): boolean {
  return generations.some(({id}) => id === old.id) || old.number < (generations[0]?.number ?? 0);
}

/** True if `left` is the later one. Every node comes to the same result. */
export function isLater(
  left: Pick<Generation, 'number' | 'at' | 'id'> | null,
  right: Pick<Generation, 'number' | 'at' | 'id'> | null,
): boolean {
  if (left === null || right === null) return left !== null;
  if (left.number !== right.number) return left.number > right.number;
  return `${left.at} ${left.id}` > `${right.at} ${right.id}`;
}

export function viewOf({number, digest, author, node, at, what, kind}: Generation): GenerationView {
  return {number, digest, author, node, at, what, kind};
}

/** Validates generations that come from a file or from another node. */
export function areGenerations(value: unknown): value is readonly Generation[] {
  return Array.isArray(value) && value.every(isGeneration);
}

function isGeneration(value: Partial<Record<keyof Generation, unknown>> | null): boolean {
  const {id, number, digest, author, node, at, what, kind} = value ?? {};
  const {changes, spared, overwrites, key, owners = []} = value ?? {};
  return (
    [id, digest, author, node, at, what, kind].every((one) => typeof one === 'string') &&
    Number.isSafeInteger(number) &&
    Array.isArray(changes) &&
    changes.every((one) => isChange(one) && one[0] !== keyFile) &&
    Array.isArray(spared) &&
    spared.every((path) => typeof path === 'string') &&
    Array.isArray(overwrites) &&
    overwrites.every((one) => Array.isArray(one) && isPlainPath(one[1])) &&
    Array.isArray(owners) &&
    owners.every(
      (one) => Array.isArray(one) && isPlainPath(one[0]) && typeof one[1] === 'string',
    ) &&
    (key === undefined || isMark(key))
  );
}
