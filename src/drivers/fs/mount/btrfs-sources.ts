/**
 * Finds the mounts of a btrfs file system, given any one of its devices. The mount table alone is
 * not enough: it shows only one of the devices, and possibly under another name than the configured
 * one (`/dev/mapper/vg1-data` instead of `/dev/vg1/data`). So the devices are asked of Linux, which
 * lists all of them while the file system is mounted.
 */

import {devicesBeside} from '../../../base/os/linux/in-kernel.ts';
import {identify} from '../device-identity.ts';
import type {Mount} from '../mount-table.ts';

/**
 * Returns the device names under which a btrfs file system appears in the mount table. `numbers`
 * identifies the file system by the `MAJOR:MINOR` of one or more of its devices.
 */
export async function btrfsSources(
  numbers: readonly string[],
  {mounts, deadlineMs}: {readonly mounts: readonly Mount[]; readonly deadlineMs: number},
): Promise<readonly string[]> {
  const devices = await devicesBeside(numbers);
  if (devices.length === 0) return [];
  const all = mounts.filter(({fsType}) => fsType === 'btrfs').map(({source}) => source);
  const found: string[] = [];
  for (const source of new Set(all)) {
    const read = await identify(source, deadlineMs);
    const theirs = typeof read === 'string' ? [] : read.numbers;
    if (theirs.some((one) => devices.includes(one))) found.push(source);
  }
  return found;
}
