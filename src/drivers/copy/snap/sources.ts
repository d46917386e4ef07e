/** Finds the volumes that hold rsync's source folders, for `snap = yes`. Nothing is changed. */

import {realpath, stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {bindIdentity, isWithin, mountAround, mountsBelow} from '../../kit/mount-table.ts';
import type {Mount} from '../../kit/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import type {PlaceJob} from '../place.ts';
import {mappedUuid} from '../../../base/os/linux/block-devices.ts';
import {propagation} from '../../../base/os/linux/snapshot-commands.ts';
import {logicalVolume, mountOptions} from './lvm.ts';
import {inSubvolume} from './subvolume.ts';
import {looked, output, type Location, type Volume} from './volume.ts';

export interface Source extends Location {
  /** The source path, as configured in `src`. */
  readonly path: string;
  /**
   * The source folder, or the parent folder if the source is a file. Symbolic links are resolved.
   */
  readonly folder: string;
}

export function volumesOf(sources: readonly Source[]): readonly Volume[] {
  return [...new Map(sources.map(({volume}) => [volume.snapshot, volume])).values()];
}

export async function findSource(job: PlaceJob, path: string): Promise<Result<Source, string>> {
  const mounts = await readMounts();
  if (typeof mounts === 'string') return err(mounts);
  const folder = await looked(job, folderOf(path));
  if (!folder.ok) return err(`${path} can not be read: ${folder.error}`);
  const found = await locate(job, mounts, folder.value);
  return found.ok
    ? ok({...found.value, path, folder: folder.value})
    : err(`${path}: ${found.error}`);
}

async function folderOf(path: string): Promise<string> {
  const real = await realpath(path);
  return (await stat(real)).isDirectory() ? real : dirname(real);
}

async function locate(
  job: PlaceJob,
  mounts: readonly Mount[],
  folder: string,
): Promise<Result<Location, string>> {
  const [mount, inside] = [mountAround(mounts, folder), bindIdentity(mounts, folder)?.root];
  if (mount === null || inside === undefined)
    return err('its file system was not found in the mount table');
  if (mount.fsType === 'btrfs') return inSubvolume(job, mount, folder);
  if (/zfs/.test(mount.fsType)) {
    return err('it is on ZFS: use type = zfs, which replicates snapshots, or set snap = no');
  }
  const uuid = await mappedUuid(mount.numbers);
  if (uuid?.startsWith('LVM-') !== true || !mountOptions.has(mount.fsType)) {
    return err(
      `it is on ${mount.source} (${mount.fsType}), where no snapshot is possible. Move it to ` +
        'btrfs or to an LVM volume with ext4 or XFS, or set snap = no',
    );
  }
  const volume = await logicalVolume(job, mount);
  return volume.ok ? ok({volume: volume.value, inside}) : volume;
}

/** Returns the sources with their volumes, or an error message if snapshots can not be used. */
export async function findSources(
  job: PlaceJob,
  paths: readonly string[],
): Promise<Result<readonly Source[], string>> {
  const mounts = await readMounts();
  if (typeof mounts === 'string') return err(mounts);
  const sources: Source[] = [];
  for (const path of paths) {
    const source = await findSource(job, path);
    if (!source.ok) return source;
    // Refuse a source that has other file systems mounted below it. In the snapshot their mount
    // points would be empty, so rsync would delete their files on the receiver.
    const {folder} = source.value;
    const [below] = mountsBelow(mounts, folder);
    if (below !== undefined) {
      const hint = 'in "src", list only folders that have no mounts below them';
      return err(`${below} is mounted below ${folder}, and would not be in the snapshot: ${hint}`);
    }
    sources.push(source.value);
  }
  const fault = await propagationFault(job);
  return fault === null ? ok(sources) : err(fault);
}

/**
 * Returns an error message unless the root mount has shared propagation, otherwise null.
 * rsync runs in its own mount namespace, which gets a copy of every mount of the host. Without
 * shared propagation, an unmount on the host does not remove that copy. The file systems of other
 * services would then stay in use until the transfer ends.
 */
async function propagationFault(job: PlaceJob): Promise<string | null> {
  const printed = await output(job, 'status', propagation.query);
  if (!printed.ok) return printed.error;
  return printed.value.includes('shared')
    ? null
    : 'mount propagation is not "shared" on this host. rsync runs in its own mount namespace, ' +
        'so file systems that other services unmount would stay in use until the transfer ' +
        'ends. Run this command at every boot: ' +
        propagation.remedy;
}

/** Removes duplicate sources, and sources that are inside another source's folder. */
export function outermost(sources: readonly Source[]): readonly Source[] {
  return sources.filter(
    ({folder}, index) =>
      !sources.some((other, at) =>
        other.folder === folder ? at < index : isWithin(folder, other.folder),
      ),
  );
}
