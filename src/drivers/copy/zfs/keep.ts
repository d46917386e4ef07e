/**
 * Protects snapshots from deletion, and deletes old ones. The latest snapshot that two nodes share
 * is protected on both with `zfs hold`, because the next transfer needs it. All other snapshots
 * follow each side's retention rules.
 */

import type {KeepRule} from '../../../base/common/retention.ts';
import {Places} from '../../../base/common/places.ts';
import {bookmarkName, holdTag, isOwnBookmark, isOwnSnapshot} from './rules/copy-names.ts';
import {planRetention} from './rules/plan-retention.ts';
import type {Dataset, Point, Tree} from './rules/types.ts';
import {type Place, nameOf} from '../place.ts';
import {isOld, lookAt, order, quietly} from './ask.ts';
import {below, copyNameOf, ownOf, type CopyJob} from './job.ts';

/**
 * Protects the snapshot with `zfs hold` BEFORE it is sent. The next incremental transfer starts
 * from this snapshot, so it must not be deleted.
 */
export async function holdGoal(job: CopyJob, place: Place, goal: Point): Promise<void> {
  const {resource, host} = job;
  const tag = holdTag(copyNameOf(job), nameOf(host, place));
  const name = `${resource.src}@${goal.name}`;
  await quietly(job, null, ['zfs', 'hold', ...below(resource), tag, name]);
}

export interface Common {
  readonly goal: Point;
  /** The replicated dataset, and its replica on the receiver. */
  readonly source: Dataset;
  readonly target: Dataset;
}

/**
 * Call this when the receiver has the complete snapshot. Sets a hold on the snapshot there, and
 * removes the holds of older snapshots on both sides. Also deletes old snapshots on the receiver.
 */
export async function keepCommon(
  job: CopyJob,
  place: Place,
  {goal, source, target}: Common,
): Promise<void> {
  const {resource, host, context} = job;
  const copy = copyNameOf(job);
  const there = holdTag(copy, null);
  const {nodes, drpnodes} = context.service;
  // The receiving node may have run the service earlier. As the sender of that time, it set one ZFS
  // hold for each node that it sent to. Collect the tags of those old holds, so that they are
  // released too.
  const former = [...new Set([...nodes, ...drpnodes])].map((node) => holdTag(copy, node));
  const held = ['zfs', 'hold', ...below(resource), there, `${resource.dst}@${goal.name}`];
  await quietly(job, place, held);
  const others = ownOf(job, target).filter(({name}) => name !== goal.name);
  const free = await release(job, place, {dataset: resource.dst, tags: [there, ...former]}, others);
  await destroyOld(job, place, {
    dataset: resource.dst,
    own: [...free, goal],
    rules: resource.keepThere,
  });
  const here = holdTag(copy, nameOf(host, place));
  const older = ownOf(job, source).filter(({name}) => name !== goal.name);
  await release(job, null, {dataset: resource.src, tags: [here, there]}, older);
}

/**
 * Maximum number of bookmarks per node and dataset. If the receiver has lost its latest snapshot,
 * the next transfer can start from the bookmark of an earlier one.
 */
const bookmarksMax = 3;
/** The number of bookmarks that are created at the same time. Each one needs a process. */
const markedAtOnce = 4;

/**
 * Bookmarks the snapshot that the sender and the receiver have in common. A hold protects that
 * snapshot, but somebody could release the hold and delete the snapshot here. With a bookmark, the
 * next transfer can still be incremental. A bookmark needs no disk space.
 */
export async function markCommon(
  job: CopyJob,
  place: Place,
  {goal, source}: {readonly goal: Point; readonly source: Tree},
): Promise<void> {
  if (!source.modern) return;
  const copy = copyNameOf(job);
  const node = nameOf(job.host, place);
  const mark = bookmarkName(copy, node, goal.name);
  const markOne = async ({path, points}: Dataset): Promise<void> => {
    const dataset = `${job.resource.src}${path}`;
    const isHere = points.some(({kind, name}) => kind === 'snapshot' && name === goal.name);
    const marks = points.filter(
      ({kind, name}) => kind === 'bookmark' && isOwnBookmark(copy, node, name),
    );
    if (!isHere || marks.some(({name}) => name === mark)) return;
    const made = ['zfs', 'bookmark', `${dataset}@${goal.name}`, `${dataset}#${mark}`];
    if (!(await quietly(job, null, made))) return;
    for (const {name} of marks.slice(0, Math.max(0, marks.length + 1 - bookmarksMax))) {
      await quietly(job, null, ['zfs', 'destroy', `${dataset}#${name}`]);
    }
  };
  const places = new Places(markedAtOnce);
  await Promise.all(source.datasets.map((one) => places.within(() => markOne(one))));
}

interface Held {
  readonly dataset: string;
  /** The tags of the holds to remove. The tag that is most likely in use comes first. */
  readonly tags: readonly string[];
}

/**
 * Removes the holds named in `tags` from each snapshot, with one `zfs release` per snapshot and
 * tag. As soon as a snapshot has no holds left, the other tags are skipped, to avoid starting
 * needless processes. Returns the snapshots with their remaining number of holds.
 */
async function release(
  job: CopyJob,
  place: Place,
  {dataset, tags}: Held,
  points: readonly Point[],
): Promise<readonly Point[]> {
  const left: Point[] = [];
  for (const point of points) {
    let {holdCount} = point;
    for (const tag of tags) {
      if (holdCount === 0) break;
      const name = `${dataset}@${point.name}`;
      const words = ['zfs', 'release', ...below(job.resource), tag, name];
      if (await quietly(job, place, words)) holdCount -= 1;
    }
    left.push({...point, holdCount});
  }
  return left;
}

/**
 * The snapshots of `zfssnap` resources are replicated together with the data. This function deletes
 * the old ones on the receiver, so that the receiver keeps as many per dataset as this node.
 */
export async function keepSnapshots(job: CopyJob, place: Place, {datasets}: Tree): Promise<void> {
  const {context, resource} = job;
  const all = context.service.resources.filter((one) => one.type === 'task.snapshot');
  for (const {rid, sources, keep} of all) {
    const copy = {service: context.service.name, rid};
    for (const {path, points} of datasets) {
      const from = `${resource.src}${path}`;
      if (!sources.some((source) => `${from}/`.startsWith(`${source}/`))) continue;
      const own = points.filter(({kind, name}) => kind === 'snapshot' && isOwnSnapshot(copy, name));
      const old = own.filter(({holdCount, clones}) => holdCount === 0 && clones === null);
      const surplus = old.slice(0, Math.max(0, own.length - keep)).slice(0, destroyedMax);
      for (const {name} of surplus) {
        await order(job, place, ['zfs', 'destroy', `${resource.dst}${path}@${name}`]);
      }
    }
  }
}

/**
 * Deletes old snapshots on this node, after the transfers to all nodes have ended. `final` is the
 * one that was taken after the stop of the service. ZFS may still make that of a cancelled sync
 * after it. That has no other data, but would block the transfer back.
 */
export async function keepHere(job: CopyJob, final?: string): Promise<void> {
  const {src: dataset, keepHere: rules} = job.resource;
  const tree = await lookAt(job, null, dataset);
  if (tree === null || typeof tree === 'string') return;
  const all = ownOf(job, tree.datasets[0]!);
  const count = all.findIndex(({name}) => name === final) + 1 || all.length;
  for (const {name} of all.slice(count))
    await order(job, null, ['zfs', 'destroy', ...below(job.resource), `${dataset}@${name}`]);
  await destroyOld(job, null, {dataset, own: all.slice(0, count), rules});
}

interface Old {
  readonly dataset: string;
  readonly own: readonly Point[];
  readonly rules: readonly KeepRule[];
}

/** Maximum number of snapshots deleted after one sync. The next sync deletes the rest. */
const destroyedMax = 200;
/** How many snapshots to delete with one command, if this ZFS accepts a list. */
const togetherMax = 50;

async function destroyOld(job: CopyJob, place: Place, {dataset, own, rules}: Old): Promise<void> {
  const words = ['zfs', 'destroy', ...below(job.resource)];
  const old = planRetention(own, rules).filter(({reasons}) => reasons.length === 0);
  const names = old.map(({point}) => point.name).slice(0, destroyedMax);
  const size = isOld(place) ? 1 : togetherMax;
  for (let from = 0; from < names.length; from += size) {
    const some = names.slice(from, from + size);
    const fault = await order(job, place, [...words, `${dataset}@${some.join(',')}`]);
    if (fault === null || some.length === 1) continue;
    // The command for the whole list has failed. One snapshot with a clone is enough for that, and
    // ZFS then deletes none of them. So try each snapshot separately.
    for (const name of some) await order(job, place, [...words, `${dataset}@${name}`]);
  }
}
