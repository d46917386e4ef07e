/**
 * Records the epoch of the last start that used the subvolume on this node. The epoch is a number
 * that grows with each start of the service. It is stored as the target of a symbolic link, because
 * a link, unlike a file, can not be half written.
 */

import {lookAt, order, type BtrfsJob, type Store} from './store.ts';

/** Writes the current epoch. Returns null on success. */
export async function writeRun(job: BtrfsJob, {top, folder}: Store): Promise<string | null> {
  const number = ['ln', '-sfn', String(job.context.epoch), `${top}/${folder}/run`];
  return (
    (await order(job, null, number)) ??
    (await order(job, null, ['btrfs', 'filesystem', 'sync', top]))
  );
}

/**
 * Records the current epoch if none is recorded yet. Normally the epoch is recorded when the
 * service starts. That has not happened if replication was configured while the service was already
 * running.
 */
export async function noteRun(job: BtrfsJob): Promise<void> {
  const {src} = job.resource;
  const store = await lookAt(job, null, src);
  if (typeof store === 'string' || store.run !== null || !store.subvolumes.has(src.path)) return;
  const made = await order(job, null, ['mkdir', '-p', `${store.top}/${store.folder}`]);
  if (made === null) await writeRun(job, store);
}
