/** Builds `zfs send` and `zfs receive` with the options of OpenZFS that both ends support. */

import {finalProperty, plainProperty, runProperty} from './copy-names.ts';
import {markProperty} from '../../../disk/zpool/rules/copy-mark.ts';
import type {SendStep} from './plan-copy.ts';

export interface Transfer {
  /** The full names of the source dataset (`from`) and of its replica (`to`). */
  readonly from: string;
  readonly to: string;
  readonly step: SendStep;
  /** The short name of the replica's latest snapshot. Null if there is none yet. */
  readonly last: string | null;
  /** True if both ends run OpenZFS. */
  readonly modern: boolean;
  /**
   * True if the receiver runs OpenZFS, whose `zfs receive` can exclude properties of the source.
   */
  readonly chooses: boolean;
  /**
   * - `raw`: encrypted blocks, as they are stored.
   * - `whole`: plain data with its properties.
   * - `bare`: plain data alone. ZFS sends no properties with data that it decrypts.
   */
  readonly form: 'raw' | 'whole' | 'bare';
  /**
   * - `as-sent`: the replica is encrypted only if the stream is.
   * - `encrypted`: the receiver encrypts the plain data with a key of its own.
   * - `inherits`: the same, and the replica is new. It gets the encryption of its parent.
   */
  readonly target: 'as-sent' | 'encrypted' | 'inherits';
  /**
   * The value for the replica's `ha:copy` property, as `SERVICE/RID`. Null for a child
   * dataset, which inherits the property.
   */
  readonly mark: string | null;
}

/** Options that print machine-readable progress every second. */
const told = ['-v', '-P'];

/**
 * Builds the `zfs send` command. With OpenZFS, blocks are sent as stored on disk: compressed blocks
 * stay compressed, and encrypted blocks stay encrypted, so the receiver needs no key. Later
 * incremental transfers to the same replica must use the same stream format.
 */
export function sendCommand({from, step, modern, form, target}: Transfer): readonly string[] {
  // The token comes from the receiver. Without `-w`, it could ask for decrypted data.
  const raw = form === 'raw' ? ['-w'] : [];
  if (step.type === 'resume') return ['zfs', 'send', ...told, ...raw, '-t', step.token];
  // A dataset that encrypts what it receives can not take embedded blocks (`-e`).
  const blocks = form === 'raw' ? raw : ['-L', ...(target === 'as-sent' ? ['-e'] : []), '-c'];
  // Leave out `-p` (send properties) for an incremental transfer from a bookmark, because OpenZFS
  // 0.8 rejects that combination. Changed properties are sent with the next transfer instead.
  const isMarked = step.type === 'increment' && step.from.startsWith('#');
  const properties = isMarked || form === 'bare' ? [] : ['-p'];
  const words = ['zfs', 'send', ...(modern ? [...told, ...properties, ...blocks] : [])];
  if (step.type === 'full') return [...words, `${from}@${step.to}`];
  return [...words, step.all ? '-I' : '-i', `${from}${step.from}`, `${from}@${step.to}`];
}

/** Properties that a replica never receives from its source. */
const left = ['mountpoint', 'sharenfs', 'sharesmb'];
/**
 * The `zfs receive` options that make the replica read-only and keep it from receiving the source's
 * mount point and shares. If the replica had the source's mount point, the next boot would mount it
 * over a directory that is in use. A ZFS volume has no mount point or shares; for a volume, ZFS
 * only prints a warning about these options.
 */
export const chosenProperties: readonly string[] = [
  '-o',
  'readonly=on',
  ...left.flatMap((key) => ['-x', key]),
];

/**
 * Returns the `zfs receive` options that mark the dataset as a replica, and keep it from receiving
 * the source's `ha:run` and `ha:final` properties. These two properties say how current a dataset's
 * data is. Without these options, an incomplete replica could later be mistaken for the primary
 * dataset.
 */
function marks(mark: string): readonly string[] {
  return ['-o', `${markProperty}=${mark}`, '-x', runProperty, '-x', finalProperty];
}

/**
 * The `zfs receive` options that encrypt a new replica like its parent. A stream with properties
 * turns the encryption off unless it is excluded (lib/libzfs/libzfs_sendrecv.c).
 */
export const inheriting: readonly string[] = ['-x', 'encryption', '-o', `${plainProperty}=on`];

/**
 * Builds the `zfs receive` command. It never uses `-F`, which would delete data that exists only on
 * the replica. If both ends support it, `-s` makes an interrupted transfer resumable.
 */
export function receiveCommand({to, modern, chooses, mark, target}: Transfer): readonly string[] {
  const chosen = [...chosenProperties, ...(mark === null ? [] : marks(mark))];
  const own = [...(modern ? ['-s'] : []), ...(chooses ? chosen : [])];
  return ['zfs', 'receive', '-u', ...own, ...(target === 'inherits' ? inheriting : []), to];
}
