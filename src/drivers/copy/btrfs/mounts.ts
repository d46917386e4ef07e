/** Finds the mount points of a btrfs file system on a node, by the file system's label. */

import {parseMountInfo} from '../../../base/os/linux/mounts.ts';
import type {Mount} from '../../kit/mount-table.ts';
import {sentence, succeeded} from '../../kit.ts';
import {callAt, nameOf, type Place, type PlaceJob} from '../place.ts';
import {mountInfoCommand} from '../../../base/os/linux/snapshot-commands.ts';

/**
 * Returns the mounts of the btrfs with this label, or an error message if it is not mounted. Mounts
 * closer to the top-level subvolume come first. This function never mounts the file system itself,
 * because another node may have it mounted.
 */
export async function mountsWithLabel(
  job: PlaceJob,
  place: Place,
  label: string,
): Promise<readonly Mount[] | string> {
  const {host} = job;
  const table = await callAt(job, place, {
    argv: mountInfoCommand,
    action: 'status',
    outputBytesMax: 4 * 1_024 * 1_024,
  });
  if (!succeeded(table)) {
    return sentence('cat', table);
  }
  const all = parseMountInfo(table.stdout).filter(({fsType}) => fsType === 'btrfs');
  const mounted = all.filter(({isReadOnly}) => !isReadOnly);
  const labels = new Map<string, string>();
  for (const {numbers, mountPoint} of mounted) {
    if (labels.has(numbers)) continue;
    const argv = ['btrfs', 'filesystem', 'label', mountPoint];
    const {stdout} = await callAt(job, place, {argv, action: 'status'});
    labels.set(numbers, stdout.trim());
  }
  const found = mounted.filter(({numbers}) => labels.get(numbers) === label);
  if (found.length > 0) return found.toSorted((one, two) => one.root.length - two.root.length);
  return `no btrfs file system with the label ${label} is mounted on ${nameOf(host, place)}`;
}
