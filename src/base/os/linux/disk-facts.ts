/** What /sys says about block devices. */

import {readFileSync} from 'node:fs';
import {readFile, realpath} from 'node:fs/promises';
import type {DiskSize} from '../parts/storage.ts';
import {namesIn} from './file-text.ts';

const sectorBytes = 512;

/**
 * Returns a block device's size and block size. They are read from /sys, because opening the device
 * could hang. A partition has no block size in /sys, so that of its parent disk is used.
 */
export async function blockDevice(rdev: bigint): Promise<DiskSize | undefined> {
  const folder = `/sys/dev/block/${numbersOf(rdev)}`;
  const sectors = await numberIn(`${folder}/size`);
  const blockBytes =
    (await numberIn(`${folder}/queue/logical_block_size`)) ??
    (await numberIn(`${await realFolder(folder)}/../queue/logical_block_size`));
  if (sectors === null || blockBytes === null) return undefined;
  return {blockBytes, bytes: sectors * sectorBytes};
}

/** Returns `MAJOR:MINOR`. */
export function numbersOf(rdev: bigint): string {
  const major = ((rdev >> 8n) & 0xfffn) | ((rdev >> 32n) & ~0xfffn);
  const minor = (rdev & 0xffn) | ((rdev >> 12n) & ~0xffn);
  return `${major}:${minor}`;
}

async function realFolder(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch {
    // The path does not exist in /sys. The caller will fail to read the size, and handles that.
    return path;
  }
}

async function numberIn(path: string): Promise<number | null> {
  try {
    const value = Number((await readFile(path, 'utf8')).trim());
    return Number.isSafeInteger(value) && value >= 0 ? value : null;
  } catch {
    // The file is missing in /sys, so the device's size stays unknown and is not checked.
    return null;
  }
}

/** The name of a disk stays for a while, or for good, after the kernel has lost the disk. */
export function diskFault(numbers: string): string | null {
  if (kernelValue(`${numbers}/size`) === '0') return 'has the size 0';
  const state = scsiDisk.test(numbers) ? kernelValue(`${numbers}/device/state`) : null;
  return state?.endsWith('offline') === true ? `is ${state}` : null;
}

/** The major numbers of the driver sd. */
const scsiDisk = /^(?:8|6[5-9]|7[01]|12[89]|13[0-5]):/;

/** The kernel has these values in memory. To hand the read to a thread costs ten times as much. */
function kernelValue(name: string): string | null {
  try {
    return readFileSync(`/sys/dev/block/${name}`, 'utf8').trim();
  } catch {
    return null; // This is not Linux, or the device is a partition.
  }
}

export interface Loop {
  readonly name: string;
  readonly numbers: string;
}

/** The loop devices that use `file`. This only reads /sys, and opens no device. */
export async function loopsOver(file: string): Promise<readonly Loop[]> {
  const loops: Loop[] = [];
  for (const name of await blockNames()) {
    const backing = await textOf(`/sys/block/${name}/loop/backing_file`);
    if (backing !== file) continue;
    const numbers = await textOf(`/sys/block/${name}/dev`);
    if (numbers !== null) loops.push({name, numbers});
  }
  return loops;
}

/** The file of a loop device such as `loop0`. Null if it has none, or begins inside of it. */
export async function fileOfLoop(name: string): Promise<string | null> {
  const folder = `/sys/block/${name}/loop`;
  return (await textOf(`${folder}/offset`)) === '0' ? textOf(`${folder}/backing_file`) : null;
}

async function blockNames(): Promise<readonly string[]> {
  return (await namesIn('/sys/block')).filter((name) => /^loop\d+$/.test(name));
}

/**
 * Returns the content of a file in /sys without its line end. Null if the file does not exist. For
 * example, a loop device that is not in use has no `backing_file`.
 */
export async function textOf(path: string): Promise<string | null> {
  try {
    return (await readFile(path, 'utf8')).replace(/\n$/, '');
  } catch {
    return null;
  }
}
