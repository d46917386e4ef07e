/**
 * Finds out which data a start on this node would use: the local subvolume, or a snapshot that was
 * received from another node.
 */

import {lossText} from '../zfs/rules/judge-promotion.ts';
import {lookAt, type BtrfsJob, type CopyPoint, type Store} from './store.ts';

interface Standing {
  /**
   * The received snapshot that a start on this node would restore. Null if the start would use the
   * existing subvolume.
   */
  readonly copy: CopyPoint | null;
  /**
   * The epoch of the data that a start on this node would use. 0 if this node has no data from any
   * run of the service. Null if the start would use a received snapshot that is not final (taken
   * when the service stopped), because such a snapshot may lack the last writes of its epoch.
   */
  readonly last: number | null;
  /**
   * The time up to which this node has the service's data. If `copy` is set, this is the time of
   * that snapshot. Otherwise it is the time of the final snapshot that this node took when it
   * stopped the service, or null if there is no such snapshot.
   */
  readonly asOfMs: number | null;
}

/** Finds out which data a start on this node would use. `path` is the service's subvolume. */
export function standingOf({points, run, subvolumes}: Store, path: string): Standing {
  const latest = points.findLast(({isReceived}) => isReceived) ?? null;
  const isNewer = latest !== null && (run === null || latest.epoch > run);
  if (latest !== null && (isNewer || !subvolumes.has(path))) {
    return {copy: latest, last: latest.isFinal ? latest.epoch : null, asOfMs: latest.timeMs};
  }
  const handed = points.findLast(({isFinal, epoch}) => isFinal && epoch === run);
  return {copy: null, last: run ?? 0, asOfMs: handed?.timeMs ?? null};
}

/**
 * Describes which data would be lost if the service started on this node. Null if nothing would be
 * lost.
 */
export async function lossHere(job: BtrfsJob): Promise<string | null> {
  const {label, path} = job.resource.src;
  const store = await lookAt(job, null, job.resource.src);
  if (typeof store === 'string') return store;
  const {copy} = standingOf(store, path);
  if (copy === null) return store.subvolumes.has(path) ? null : absentText(job);
  const times = {asOfMs: copy.timeMs, nowMs: Date.now()};
  return lossText({dataset: `${label}:${path}`, wasOriginal: false, ...times});
}

export function absentText({host, resource: {rid, src}, context: {service}}: BtrfsJob): string {
  const what = `${host.node} has no subvolume ${src.label}:${src.path}, and no complete replica`;
  const order = `ha sync update ${service.name} --rid ${rid}`;
  return (
    `${what}. To get a replica, start ${service.name} on the node where it ran last, then ` +
    `run: ${order}`
  );
}
