/**
 * Builds the names of the snapshots and holds that replication creates. Each name contains the
 * service and the resource id, so that two resources that replicate the same dataset never use each
 * other's snapshots. The timestamp in a name is only informational: the order of snapshots is taken
 * from ZFS metadata.
 */

export interface CopyName {
  readonly service: string;
  /** The id of the resource, such as `sync#1`. */
  readonly rid: string;
}

/**
 * The ZFS user property that records the service's epoch (its start counter) when the service
 * starts on a dataset. The value counts only if it was set on this dataset itself (property source
 * `local`). A received or inherited value describes a start on another dataset.
 */
export const runProperty = 'ha:run';
/**
 * The ZFS user property that marks a replica as complete. It is set when the service stops. Its
 * value is an epoch (the service's start counter): the replica has all data up to the end of that
 * epoch.
 */
export const finalProperty = 'ha:final';

/**
 * The ZFS user property that marks a replica of plain data which is encrypted only because its
 * parent is. With the value `on`, set on this host, the dataset may be sent decrypted.
 */
export const plainProperty = 'ha:plain';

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
 * True if this replication resource created the snapshot, whether ha or OpenSVC managed the
 * resource at the time. Other snapshots are never destroyed, except when `--force` rolls a replica
 * back.
 */
export function isOwnSnapshot(copy: CopyName, name: string): boolean {
  const own = `${stem(copy)}.`;
  if (name.startsWith(own)) return moment.test(name.slice(own.length));
  return ofOpenSvc.test(name) && name.startsWith(`${copy.rid.replace('#', '.')}.`);
}

/**
 * Returns the name for the bookmark of a snapshot that `node` has received. With the bookmark, the
 * sender can continue incrementally even after the snapshot itself is destroyed.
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
