/**
 * Finds out whether a dataset is the original, which the service writes to, or a copy.
 * A copy normally has the property `ha:copy`. The property may be missing after an interrupted
 * transfer, or with an older ZFS. So a dataset without it only counts as the original if one of
 * these is true:
 * - The dataset has an epoch that a start on this host has stored.
 * - There is no sign that the dataset was received from another host.
 */

import {finalProperty, markOf, runProperty} from './rules/copy-names.ts';
import type {Tree} from './rules/types.ts';
import {sentence, succeeded} from '../../kit.ts';
import {type Place, callAt} from '../place.ts';
import {order} from './ask.ts';
import {copyNameOf, type CopyJob} from './job.ts';

export interface Standing {
  readonly isCopy: boolean;
  /**
   * If the dataset is the original, this is the epoch in which the service last used it. If it is a
   * copy, this is the last epoch whose writes have all arrived in the copy. Null if unknown.
   */
  readonly last: number | null;
}

/** Finds out whether the dataset is the original or a replica, or returns an error message. */
export async function standingOf(
  job: CopyJob,
  place: Place,
  {dataset, tree}: {readonly dataset: string; readonly tree: Tree},
): Promise<Standing | string> {
  const isMarked = tree.datasets[0]!.copyOf === markOf(copyNameOf(job));
  const of = isMarked ? finalProperty : runProperty;
  const argv = ['zfs', 'get', '-H', '-o', 'value,source', of, dataset];
  const result = await callAt(job, place, {argv, action: 'status'});
  const [, value, source] = /^(-|\d{1,15})\t(.*)\n$/.exec(result.stdout) ?? [];
  if (!succeeded(result) || value === undefined) {
    const said = sentence(argv.join(' '), result);
    return `could not read which start of the service last wrote to ${dataset}: ${said}`;
  }
  // The ZFS property holds the epoch of the data. Trust it only if it was set on this very dataset
  // (source `local`): a received value describes the sender's dataset, and an inherited value
  // describes a parent. The value 0 is not an epoch. It marks a copy that could be incomplete,
  // because the service was still running during the transfer.
  const last = source === 'local' && value !== '0' ? Number(value) : null;
  if (isMarked || last !== null) return {isCopy: isMarked, last};
  return {isCopy: source === 'received' || cameByStream(tree), last};
}

/**
 * Writes the current epoch to the dataset, unless the dataset already has an epoch of its own. The
 * epoch is missing if the [sync#N] section was added while the service was running.
 */
export async function noteRun(job: CopyJob): Promise<void> {
  const {src} = job.resource;
  const argv = ['zfs', 'get', '-H', '-o', 'value,source', runProperty, src];
  const result = await callAt(job, null, {argv, action: 'status'});
  if (!succeeded(result) || result.stdout.endsWith('\tlocal\n')) return;
  await order(job, null, ['zfs', 'set', `${runProperty}=${job.context.epoch}`, src]);
}

/**
 * True if the dataset seems to have been received from another host. With OpenZFS, the sign is the
 * resume token of an interrupted transfer. An older ZFS has no such token, so there the sign is a
 * snapshot that is older than the dataset itself.
 */
function cameByStream({datasets, modern}: Tree): boolean {
  const {token, points, createdMs} = datasets[0]!;
  const isOlder = points.some((point) => createdMs !== null && point.createdMs < createdMs);
  return token !== null || (!modern && isOlder);
}
