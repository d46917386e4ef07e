/** Builds `zfs send` and `zfs receive` with the options of OpenZFS that both ends support. */

import {finalProperty, markProperty, runProperty} from './copy-names.ts';
import type {SendStep} from './plan-copy.ts';

export interface Transfer {
  /** Full names of the dataset and of its copy. */
  readonly from: string;
  readonly to: string;
  readonly step: SendStep;
  /** The short name of the latest snapshot of the copy. Null if there is none yet. */
  readonly last: string | null;
  /** True if both ends run OpenZFS. */
  readonly modern: boolean;
  /**
   * True if the receiver runs OpenZFS. Only then can `zfs receive` leave out properties of the
   * source.
   */
  readonly chooses: boolean;
  readonly encrypted: boolean;
  /**
   * The value for the replica's `ha:copy` property, as `SERVICE/RID`. Null if the receiver runs an
   * older `ha` that does not allow setting it.
   */
  readonly mark: string | null;
}

/** Options that print machine-readable progress every second. */
const told = ['-v', '-P'];

/**
 * Builds the `zfs send` command. It sends the blocks as they are on the disk, for example
 * compressed. Encrypted blocks stay encrypted, so the receiver needs no key. All later increments
 * of a copy must be sent in the same form.
 */
export function sendCommand({from, step, modern, encrypted}: Transfer): readonly string[] {
  if (step.type === 'resume') return ['zfs', 'send', ...told, '-t', step.token];
  const form = encrypted ? ['-w'] : ['-L', '-e', '-c'];
  // OpenZFS 0.8 refuses `-p` if an increment begins at a bookmark. Changed properties are then sent
  // with the next increment.
  const isMarked = step.type === 'increment' && step.from.startsWith('#');
  const properties = isMarked ? [] : ['-p'];
  const words = ['zfs', 'send', ...(modern ? [...told, ...properties, ...form] : [])];
  if (step.type === 'full') return [...words, `${from}@${step.to}`];
  return [...words, step.all ? '-I' : '-i', `${from}${step.from}`, `${from}@${step.to}`];
}

/** Properties that a replica never receives from its source. */
const left = ['mountpoint', 'sharenfs', 'sharesmb'];
/**
 * Options of `zfs receive` that make the replica read-only and leave out the source's mount point
 * and shares. Otherwise the next boot would mount the replica over a directory in use. A volume has
 * no such properties, but ZFS only warns about that.
 */
export const chosenProperties: readonly string[] = [
  '-o',
  'readonly=on',
  ...left.flatMap((key) => ['-x', key]),
];

/**
 * Returns `zfs receive` options that mark the dataset as a replica, and that exclude the source's
 * `ha:run` and `ha:final` properties. Without them, an incomplete replica could later be mistaken
 * for the primary dataset.
 */
function marks(mark: string): readonly string[] {
  return ['-o', `${markProperty}=${mark}`, '-x', runProperty, '-x', finalProperty];
}

/**
 * Builds the `zfs receive` command. It never uses `-F`, which would delete data that only the
 * replica has. An interrupted transfer is kept (`-s`) if the sender can resume it.
 */
export function receiveCommand({to, modern, chooses, mark}: Transfer): readonly string[] {
  const chosen = [...chosenProperties, ...(mark === null ? [] : marks(mark))];
  const own = [...(modern ? ['-s'] : []), ...(chooses ? chosen : [])];
  return ['zfs', 'receive', '-u', ...own, to];
}
