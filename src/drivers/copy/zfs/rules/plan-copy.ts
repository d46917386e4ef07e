/**
 * Plans the transfers that update a replica to a given snapshot of the source. Snapshots that both
 * sides have are matched by guid, never by name. Data that exists only on the replica is never
 * overwritten. Instead, the plan contains an error message that tells the operator how to resolve
 * the conflict.
 */

import {commandLine} from '../../../../base/common/shell-word.ts';
import type {Dataset, Point, Tree} from './types.ts';

export type SendStep =
  | {readonly type: 'full'; readonly to: string}
  /**
   * `from` begins with `@` for a snapshot, and with `#` for a bookmark. `all` is true if the
   * snapshots between `from` and `to` are also sent.
   */
  | {readonly type: 'increment'; readonly from: string; readonly to: string; readonly all: boolean}
  /** Resumes an interrupted transfer. Any further steps are planned only after it has finished. */
  | {readonly type: 'resume'; readonly token: string};

export interface DatasetPlan {
  /** The dataset's path, relative to the root of the replicated tree. */
  readonly path: string;
  readonly steps: readonly SendStep[];
  /** The latest snapshot that both ends have. Null if there is none. */
  readonly common: Point | null;
  /** An error message with a remedy if the dataset can not be sent, otherwise null. */
  readonly fault: string | null;
}

export interface CopyEnds {
  /** The names of the source dataset (`src`) and of its replica (`dst`). */
  readonly src: string;
  readonly dst: string;
  readonly source: Tree;
  /** The replica's datasets. Null if the replica does not exist yet. */
  readonly target: Tree | null;
}

export interface CopyGoal {
  /** The short name of the snapshot to which the replica is updated. */
  readonly snapshot: string;
  /** True if the snapshots between the last common snapshot and `snapshot` are also sent. */
  readonly intermediary: boolean;
}

/**
 * Returns a transfer plan for each dataset in the tree, parents first. A dataset that lacks the
 * wanted snapshot is skipped: it was created after that snapshot, and will be copied with the next
 * one.
 */
export function planCopy(ends: CopyEnds, goal: CopyGoal): readonly DatasetPlan[] {
  const targets = new Map(ends.target?.datasets.map((one) => [one.path, one]));
  return ends.source.datasets.flatMap((source) => {
    const wanted = source.points.find(
      ({kind, name}) => kind === 'snapshot' && name === goal.snapshot,
    );
    if (wanted === undefined) return [];
    const target = targets.get(source.path);
    if (target === undefined) return [{...plain(source.path), steps: first(source, wanted, goal)}];
    return [planOne(ends, {source, target, wanted, goal})];
  });
}

const plain = (path: string): DatasetPlan => ({path, steps: [], common: null, fault: null});

/**
 * Returns the steps for a dataset that has no replica yet. With `intermediary`, the oldest snapshot
 * is sent first, and then all others up to the wanted one.
 */
function first({points}: Dataset, wanted: Point, {intermediary}: CopyGoal): readonly SendStep[] {
  const oldest = intermediary ? points.find(({kind}) => kind === 'snapshot')! : wanted;
  const full = {type: 'full', to: oldest.name} as const;
  if (oldest === wanted) return [full];
  const rest = {type: 'increment', from: `@${oldest.name}`, to: wanted.name, all: true} as const;
  return [full, rest];
}

interface Pair {
  readonly source: Dataset;
  readonly target: Dataset;
  readonly wanted: Point;
  readonly goal: CopyGoal;
}

function planOne(ends: CopyEnds, {source, target, wanted, goal}: Pair): DatasetPlan {
  const {path} = source;
  const snapshots = target.points.filter(({kind}) => kind === 'snapshot');
  const common = latestCommon(source, target);
  const plan = {...plain(path), common};
  if (target.token !== null) return {...plan, steps: [{type: 'resume', token: target.token}]};
  const [from, to] = [`${ends.src}${path}`, `${ends.dst}${path}`];
  if (common === null) return {...plan, fault: strangers({from, to}, snapshots.length)};
  const newer = snapshots.slice(snapshots.findIndex(({guid}) => guid === common.guid) + 1);
  if (newer.length > 0) return {...plan, fault: ahead({from, to}, common, newer)};
  if (common.txg >= wanted.txg) return plan;
  return {...plan, steps: increments(source, common, {wanted, goal})};
}

/**
 * Returns the latest snapshot that the source and the replica have in common, or null. If the
 * source has only a bookmark of that snapshot, returns the bookmark.
 */
export function latestCommon(source: Dataset, target: Dataset): Point | null {
  const own = new Map<string, Point>();
  for (const point of source.points) {
    if (own.get(point.guid)?.kind !== 'snapshot') own.set(point.guid, point);
  }
  const last = target.points.findLast(({kind, guid}) => kind === 'snapshot' && own.has(guid));
  return last === undefined ? null : own.get(last.guid)!;
}

/**
 * Returns the incremental transfers from the last common snapshot to the wanted one. ZFS can not
 * send a range of snapshots (`-I`) from a bookmark. So if the source has only a bookmark, the first
 * transfer sends just the next snapshot, and a second one sends the rest.
 */
function increments(
  {points}: Dataset,
  common: Point,
  {wanted, goal}: Pick<Pair, 'wanted' | 'goal'>,
): readonly SendStep[] {
  const {intermediary: all} = goal;
  const step = (from: string, to: Point): SendStep => ({
    type: 'increment',
    from,
    to: to.name,
    all: all && from.startsWith('@'),
  });
  if (common.kind === 'snapshot') return [step(`@${common.name}`, wanted)];
  const next = points.find(({kind, txg}) => kind === 'snapshot' && txg > common.txg) ?? wanted;
  if (!all || next === wanted) return [step(`#${common.name}`, wanted)];
  return [step(`#${common.name}`, next), step(`@${next.name}`, wanted)];
}

interface Names {
  readonly from: string;
  readonly to: string;
}

function strangers({from, to}: Names, snapshotCount: number): string {
  const has = snapshotCount === 0 ? 'no snapshot' : 'no snapshot in common with the original';
  const aside = commandLine(['zfs', 'rename', to, `${to}.old`]);
  return (
    `${to} exists on the receiver, but is not a copy of ${from}: it has ${has}. ` +
    'Nothing was overwritten. To make room for a new copy, run this on the receiver: ' +
    `"${aside}"`
  );
}

/** Maximum number of snapshot names in a message. */
const namesMax = 3;

function ahead({from, to}: Names, common: Point, newer: readonly Point[]): string {
  const names = newer.slice(-namesMax).map(({name}) => `@${name}`);
  const more = newer.length > namesMax ? ` and ${newer.length - namesMax} more` : '';
  const back = commandLine(['zfs', 'rollback', '-r', `${to}@${common.name}`]);
  return (
    `${to} has ${names.join(' ')}${more}, which ${from} does not have: either a snapshot was ` +
    'taken on the receiver, or the source was rolled back. To discard all changes made after ' +
    `the last common snapshot, run this on the receiver: "${back}"`
  );
}
