/**
 * Checks whether the kernel still uses a file system on a device, even if no mount table shows it.
 * After `umount -l` a file system is in no mount table, but a process with an open file can still
 * write to it. /sys has a folder for the file system as long as it is used.
 */

import {access, readlink} from 'node:fs/promises';
import {basename} from 'node:path';
import {textOf} from './disk-facts.ts';
import {namesIn} from './file-text.ts';

const folder = '/sys/fs/btrfs';

/**
 * The file system types that have a folder `/sys/fs/TYPE/DEVICE` as long as the kernel uses the
 * device. ext2 and ext3 appear there as ext4.
 */
const kinds = ['ext4', 'xfs', 'f2fs'];

/**
 * Returns the kernel's name (`sda1`) of the first device whose file system is still used. Null if
 * there is none. `numbers` lists the devices as `MAJOR:MINOR`.
 */
export async function usedByKernel(numbers: readonly string[]): Promise<string | null> {
  for (const one of numbers) {
    const name = await nameOf(one);
    if (name === null) continue;
    const found = await Promise.all(kinds.map((kind) => isThere(`/sys/fs/${kind}/${name}`)));
    if (found.includes(true) || (await devicesBeside([one])).length > 0) return name;
  }
  return null;
}

async function nameOf(numbers: string): Promise<string | null> {
  try {
    return basename(await readlink(`/sys/dev/block/${numbers}`));
  } catch {
    return null; // The device does not exist any more, or there is no /sys.
  }
}

function isThere(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/**
 * Finds the mounted btrfs file system that uses one of the given devices, and returns all devices
 * of that file system. Empty if there is no such file system. Devices are written as `MAJOR:MINOR`.
 */
export async function devicesBeside(numbers: readonly string[]): Promise<readonly string[]> {
  for (const id of await namesIn(folder)) {
    const names = await namesIn(`${folder}/${id}/devices`);
    const read = names.map((name) => textOf(`${folder}/${id}/devices/${name}/dev`));
    const devices = (await Promise.all(read)).filter((one) => one !== null);
    if (devices.some((one) => numbers.includes(one))) return devices;
  }
  return [];
}

/** It exists while the module is loaded. */
export function moduleFolder(name: string): string {
  return `/sys/module/${name}`;
}
