/**
 * Sets aside the btrfs data that may hold writes which exist nowhere else. Retention deletes only
 * snapshots in `sent` and `received`, so it never reaches these subvolumes:
 *
 * - `kept.NAME`: a writable snapshot of the snapshot NAME, which the source does not continue
 * - `former.eN`, and `former` while the link `unsent` exists: the service's old subvolume
 */

import {verdictOnCopy, type KeptCopy, type Surplus} from '../../../base/common/overwrite.ts';
import {KeptCopies, namesOf} from '../kept.ts';
import type {Place} from '../place.ts';
import {mountsWithLabel} from './mounts.ts';
import {folderOf, order, type BtrfsJob, type CopyPoint, type Store} from './store.ts';

/** A snapshot or a renamed subvolume needs no further space, so there is always room for it. */
export function mustKeep(surplus: Surplus): boolean {
  return verdictOnCopy(surplus, {neededBytes: 0, freeBytes: 0}) !== 'overwrite';
}

/**
 * Keeps this node's latest snapshot if the service's subvolume does not continue it. That is the
 * case when an operator has replaced the subvolume, for example with an older snapshot. Call this
 * before a new snapshot is taken. Returns an error message, or null.
 */
export async function keepIfReplaced(job: BtrfsJob, store: Store): Promise<string | null> {
  const {points, subvolumes} = store;
  const last = points.at(-1);
  const own = subvolumes.get(job.resource.src.path);
  if (last === undefined || own === undefined) return null;
  const {uuid, parent} = subvolumes.get(last.path)!;
  const isContinued = parent === own.uuid || own.parent === uuid;
  return mustKeep(isContinued ? 'none' : 'unknown') ? keep(job, null, store, last) : null;
}

/**
 * Keeps the receiver's latest snapshot if the source has neither that nor a later one from another
 * node. That is the case when the source's whole file system was restored. A snapshot that the
 * receiver took itself needs no protection, because its subvolume has that data too.
 */
export async function keepIfUnknown(
  job: BtrfsJob,
  place: Place,
  {source, target}: {readonly source: Store; readonly target: Store},
): Promise<string | null> {
  const last = target.points.at(-1);
  if (last === undefined || !last.isReceived) return null;
  const covers = ({id, isReceived, epoch, timeMs}: CopyPoint): boolean =>
    id === last.id || (isReceived && epoch === last.epoch && timeMs > last.timeMs);
  return mustKeep(source.points.some(covers) ? 'none' : 'unknown')
    ? keep(job, place, target, last)
    : null;
}

async function keep(
  job: BtrfsJob,
  place: Place,
  {top, folder, subvolumes}: Store,
  point: CopyPoint,
): Promise<string | null> {
  const path = `${folder}/kept.${point.name}`;
  if (subvolumes.has(path)) return null;
  job.context.log(`the source may lack writes of ${point.name}, which is kept as ${top}/${path}`);
  const argv = ['btrfs', 'subvolume', 'snapshot', `${top}/${point.path}`, `${top}/${path}`];
  return order(job, place, argv);
}

/** Finding a file system needs processes, so its mount point is remembered for this many ms. */
const topMs = 600_000;

/** Lists the kept subvolumes on this node for the status. */
export class KeptSubvolumes {
  readonly #copies = new KeptCopies();
  readonly #tops = new Map<string, {readonly top: string; readonly untilMs: number}>();

  async of(job: BtrfsJob): Promise<readonly KeptCopy[]> {
    const top = await this.#topOf(job);
    if (top === null) return [];
    const folder = `${top}/${folderOf(job)}`;
    const names = await namesOf(folder);
    const isKept = (name: string): boolean =>
      name === 'former' ? names.includes('unsent') : /^(?:former|kept)\./.test(name);
    return this.#copies.describe(folder, names.filter(isKept));
  }

  async #topOf(job: BtrfsJob): Promise<string | null> {
    const {label} = job.resource.src;
    const known = this.#tops.get(label);
    if (known !== undefined && known.untilMs > performance.now()) return known.top;
    const mounts = await mountsWithLabel(job, null, label);
    const top = typeof mounts === 'string' ? undefined : mounts.find(({root}) => root === '/');
    if (top === undefined) return null;
    this.#tops.set(label, {top: top.mountPoint, untilMs: performance.now() + topMs});
    return top.mountPoint;
  }
}
