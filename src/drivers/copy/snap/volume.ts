/** The common interface to LVM and btrfs snapshots, for rsync with `snap = yes`. */

import {digestText} from '../../../base/common/hash.ts';
import {call, commandLine, Deadline, sentence, succeeded, type Ran} from '../../kit.ts';
import type {PlaceJob} from '../place.ts';

/**
 * An LVM volume or a btrfs subvolume, with the operations on its snapshot. Each resource has at
 * most one snapshot per volume.
 */
export interface Volume {
  /** Identifies the snapshot on this host. */
  readonly snapshot: string;
  readonly create: readonly string[];
  readonly remove: readonly string[];
  /** The command that mounts the snapshot at a folder. */
  mount(folder: string): readonly string[];
  /** Returns whether the snapshot exists, or an error if its name is in use for something else. */
  exists(job: PlaceJob): Promise<boolean | string>;
  /**
   * Checks that the snapshot has the whole content of the source folder. `inside` is that folder's
   * path within the volume. Returns an error message if something is missing, such as the files of
   * a nested btrfs subvolume. Otherwise returns null.
   */
  lacks?(job: PlaceJob, inside: string): Promise<string | null>;
  /** Why the snapshot has become unusable. Null if it is intact. */
  damage?(job: PlaceJob): Promise<string | null>;
}

/** Where a folder is stored. */
export interface Location {
  readonly volume: Volume;
  /** The path of the folder within the volume, beginning with a slash. */
  readonly inside: string;
}

export const namePrefix = 'ha_snap_';

/**
 * Returns the name of the snapshot. The name is the same on all nodes, so that after a failover the
 * new node can find a leftover snapshot.
 */
export function snapshotName({context, resource}: PlaceJob, volume: string): string {
  return `${namePrefix}${digestText(`${context.service.name} ${resource.rid} ${volume}`)}`;
}

/** Derives a job that has its own timeout, and that keeps running if the transfer is cancelled. */
export function detached(job: PlaceJob, deadlineMs: number): PlaceJob {
  const {signal} = new AbortController();
  return {...job, context: {...job.context, deadline: Deadline.in(deadlineMs), signal}};
}

/** Runs a command. Returns why it failed, unless its exit code is 0. */
export async function output(
  job: PlaceJob,
  action: 'status' | 'run',
  argv: readonly string[],
): Promise<Ran | string> {
  const {context} = job;
  const result = await call({host: job.host, resource: job.resource, context, action, argv});
  return succeeded(result) ? result : sentence(commandLine(argv), result);
}

/**
 * Waits for a file system call, with a timeout. The error is a code such as ENOENT, or "no answer".
 */
export function looked<Value extends object>(
  job: PlaceJob,
  work: Promise<Value>,
): Promise<Value | string> {
  const caught = work.catch((error: NodeJS.ErrnoException) => error.code ?? String(error));
  return job.context.deadline.atMost(10_000).race(caught, 'no answer');
}
