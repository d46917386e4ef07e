/**
 * The names of the snapshots and holds that replication creates in a pool. They contain the service
 * and the resource, so that two resources that replicate one dataset never use each other's
 * snapshots. The time in a name is only for people: snapshots are ordered by the pool's own data.
 */

export interface CopyName {
  readonly service: string;
  /** The id of the resource, such as `sync#1`. */
  readonly rid: string;
}

/**
 * The ZFS user property that marks a dataset as a replica. Its value names the service and
 * resource. It is removed when the service starts on the replica.
 */
export const markProperty = 'ha:copy';

/**
 * The ZFS user property that records the service's epoch (its start counter) when the service
 * starts on a dataset. Only a value with the source `local` is valid. A received or inherited value
 * describes another dataset.
 */
export const runProperty = 'ha:run';
/**
 * The ZFS user property that marks a replica as complete. It is set when the service stops. Its
 * value is the epoch (start counter) of the last run whose data has been fully replicated.
 */
export const finalProperty = 'ha:final';

export const markOf = ({service, rid}: CopyName): string => `${service}/${rid}`;

const stem = ({service, rid}: CopyName): string => `ha.${service}.${rid.replace('#', '.')}`;

/** Returns a name such as `ha.web.sync.1.2026-11-20T22:47:07.123Z`. */
export function snapshotName(copy: CopyName, wallMs: number): string {
  return `${stem(copy)}.${new Date(wallMs).toISOString()}`;
}

/**
 * Returns the tag for `zfs hold`. On the sender, pass the receiving node as `node`, so that each
 * receiver has its own hold. On the receiver, pass null.
 */
export function holdTag(copy: CopyName, node: string | null): string {
  return node === null ? stem(copy) : `${stem(copy)}.to.${node}`;
}

const moment = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;
const ofOpenSvc = /^sync\.\w+\.(?:sent|tosend)$/;

/**
 * True if this resource made the snapshot, under ha or under OpenSVC. Other snapshots are never
 * destroyed, except when `--force` rolls a replica back.
 */
export function isOwnSnapshot(copy: CopyName, name: string): boolean {
  const own = `${stem(copy)}.`;
  if (name.startsWith(own)) return moment.test(name.slice(own.length));
  return ofOpenSvc.test(name) && name.startsWith(`${copy.rid.replace('#', '.')}.`);
}

/**
 * The bookmark of a snapshot that a node has received. It allows increments from this snapshot even
 * after the snapshot was destroyed.
 */
export function bookmarkName(copy: CopyName, node: string, snapshot: string): string {
  const own = `${stem(copy)}.`;
  const rest = snapshot.startsWith(own) ? snapshot.slice(own.length) : snapshot;
  return `${holdTag(copy, node)}.${rest}`;
}

/** True if this resource made the bookmark for `node`. */
export function isOwnBookmark(copy: CopyName, node: string, name: string): boolean {
  const own = `${holdTag(copy, node)}.`;
  const rest = name.slice(own.length);
  return name.startsWith(own) && (moment.test(rest) || ofOpenSvc.test(rest));
}
