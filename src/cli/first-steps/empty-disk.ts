/**
 * Finds empty disks that can be used for heartbeats. Heartbeats overwrite the beginning of a disk,
 * so its first MiB must contain only zeros. A disk with old heartbeats is not offered, because
 * another cluster may still use it. Whether the other nodes see the same disk is not checked here;
 * `ha check` on those nodes shows it.
 */

import {constants} from 'node:fs';
import {open, readdir, realpath} from 'node:fs/promises';
import {join} from 'node:path';
import {messageOf} from '../../base/common/result.ts';

/**
 * A disk counts as empty if this many bytes at its start are zero. All common disk formats write
 * something in this range, so a disk in use is recognized. The range is also four times as large as
 * the area that the heartbeats of eight nodes overwrite.
 */
const lookedAtBytes = 1_024 * 1_024;
const disksMax = 256;
/**
 * The prefixes of the names in `/dev/disk/by-id`, most preferred first. The preferred names are the
 * same on every node, and for every path of a multipath disk.
 */
const families = ['dm-uuid-mpath-', 'wwn-', 'nvme-', 'scsi-', 'virtio-', 'ata-', 'usb-'];

/** Returns why the disk can not be used for heartbeats, or null if it is empty and unused. */
export async function whyNotEmpty(path: string): Promise<string | null> {
  let disk;
  try {
    // With O_EXCL the kernel refuses a disk that is mounted, or part of a volume.
    disk = await open(path, constants.O_RDONLY | constants.O_EXCL | constants.O_NONBLOCK);
    const {buffer, bytesRead} = await disk.read(Buffer.alloc(lookedAtBytes), 0, lookedAtBytes, 0);
    if (bytesRead < lookedAtBytes) return `the disk is too small: only ${bytesRead} bytes`;
    return buffer.equals(Buffer.alloc(lookedAtBytes)) ? null : 'the disk is not empty';
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : '';
    if (code === 'EBUSY') return 'the disk is in use';
    return messageOf(error);
  } finally {
    await disk?.close();
  }
}

/** Returns the paths of empty disks below `folder`, one path for each disk. */
export async function emptyDisks(folder = '/dev/disk/by-id'): Promise<readonly string[]> {
  const paths = new Map<string, string>();
  const names = await readdir(folder).catch(() => []);
  const known = names.filter((name) => rankOf(name) < families.length);
  known.sort((left, right) => rankOf(left) - rankOf(right) || (left < right ? -1 : 1));
  for (const name of known.slice(0, disksMax)) {
    const path = join(folder, name);
    const device = await realpath(path).catch(() => path);
    if (!paths.has(device)) paths.set(device, path);
  }
  const empty: string[] = [];
  for (const path of paths.values()) if ((await whyNotEmpty(path)) === null) empty.push(path);
  return empty;
}

function rankOf(name: string): number {
  const rank = families.findIndex((family) => name.startsWith(family));
  return rank < 0 ? families.length : rank;
}
