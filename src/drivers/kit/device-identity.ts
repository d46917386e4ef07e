/**
 * Finds out which device a path refers to. This has a time limit, because the path may be on a
 * mount that hangs.
 */

import {lstat, realpath, stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {drbdOfPath} from '../../base/common/drbd-path.ts';
import {loopsOver} from '../../base/os/linux/disk-facts.ts';
import {inTime} from '../../base/host/in-time.ts';
import {system} from '../../base/os/system.ts';
import {run} from '../../base/host/run.ts';
import {succeeded} from './outcome.ts';

export interface Identity {
  readonly kind: 'block' | 'character' | 'file' | 'folder' | 'other';
  /** The path after all links were followed. */
  readonly path: string;
  /**
   * Device numbers as `MAJOR:MINOR`. For a block device, its own number. For a file, the numbers of
   * the loop devices that use it. Empty for anything else.
   */
  readonly numbers: readonly string[];
  /** The loop devices that use the file, as the kernel names them: `loop0`. */
  readonly loops: readonly string[];
  /** Other names that the mount table may have for the device. Absent if there are none. */
  readonly aliases?: readonly string[];
}

export type IdentityRead = Identity | 'missing' | 'hung';

/**
 * Finds out what a path refers to. Never rejects. `hung` means that there was no usable answer
 * within `deadlineMs`.
 */
export async function identify(path: string, deadlineMs: number): Promise<IdentityRead> {
  const what = {name: `device ${path}`, deadlineMs, late: 'hung'} as const;
  return inTime(what, () => look(path));
}

/**
 * Like `identify`, but for a device in a container. `root` is the host's path to the container's
 * root folder. Symbolic links are not followed, because the host would resolve them to the host's
 * devices instead of the container's.
 */
export async function identifyInside(
  root: string,
  path: string,
  deadlineMs: number,
): Promise<IdentityRead> {
  const what = {name: `device ${root}${path}`, deadlineMs, late: 'hung'} as const;
  return inTime(what, async () => {
    try {
      const other = {kind: 'other', path, numbers: [], loops: []} as const;
      const parts = path.split('/');
      for (let end = 2; end < parts.length; end += 1) {
        const folder = await lstat(`${root}${parts.slice(0, end).join('/')}`);
        if (folder.isSymbolicLink()) return other;
      }
      const found = await lstat(`${root}${path}`);
      if (!found.isBlockDevice()) return other;
      return {...other, kind: 'block', numbers: [numbersOf(found.rdev)]};
    } catch (error) {
      return lookFailed(error);
    }
  });
}

/**
 * Returns the device path to pass to a program such as mount. Usually this is the configured path.
 * For an image file that has a loop device, it is the loop device. For a DRBD resource, it is the
 * real device, because the symbolic link with the resource's name may be missing.
 */
export function presentPath(written: string, {kind, path, loops}: Identity): string {
  const [loop] = loops;
  if (kind === 'file' && loop !== undefined) return `/dev/${loop}`;
  return drbdOfPath(written) === null ? written : path;
}

async function look(path: string): Promise<IdentityRead> {
  try {
    const real = await realpath(await devicePath(path));
    const found = await stat(real);
    if (found.isBlockDevice()) {
      return {kind: 'block', path: real, numbers: [numbersOf(found.rdev)], loops: []};
    }
    if (found.isCharacterDevice()) return {kind: 'character', path: real, numbers: [], loops: []};
    if (found.isDirectory()) return {kind: 'folder', path: real, numbers: [], loops: []};
    if (!found.isFile()) return {kind: 'other', path: real, numbers: [], loops: []};
    const loops = system.storage.mountsImages ? await loopsOver(real) : [];
    const numbers = loops.map((one) => one.numbers);
    return {kind: 'file', path: real, numbers, loops: loops.map((one) => one.name)};
  } catch (error) {
    return lookFailed(error);
  }
}

function lookFailed(error: unknown): 'missing' | 'hung' {
  const {code} = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR' ? 'missing' : 'hung';
}

/** `MAJOR:MINOR` from st_rdev, which the C library packs as in makedev(3). */
export function numbersOf(rdev: number): string {
  const wide = BigInt(rdev);
  const major = ((wide >> 8n) & 0xfffn) | ((wide >> 32n) & ~0xfffn);
  const minor = (wide & 0xffn) | ((wide >> 12n) & ~0xffn);
  return `${major}:${minor}`;
}

// Finds the block device for a path that names a DRBD resource. The link that udev creates is
// either `by-res/NAME/0` or `by-res/NAME`. This depends on drbd.conf.

const toolMsMax = 5_000;

/** Resolves a DRBD path to a device that exists. Any other path is returned unchanged. */
async function devicePath(path: string): Promise<string> {
  const resource = drbdOfPath(path);
  if (resource === null) return path;
  for (const link of [path, dirname(path)]) {
    if (await isDevice(link)) return link;
  }
  // Neither link exists, for example because udev is not running. Ask drbdadm for the device.
  const argv = ['drbdadm', 'sh-dev', resource];
  const result = await run({argv, deadlineMs: toolMsMax});
  if (!succeeded(result)) return path;
  const [first = ''] = result.stdout.split('\n');
  return first.startsWith('/dev/') ? first : path;
}

async function isDevice(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isBlockDevice();
  } catch {
    return false;
  }
}
