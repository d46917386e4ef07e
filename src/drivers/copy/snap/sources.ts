/** Finds the volumes that hold rsync's source folders, for `snap = yes`. Nothing is changed. */

import {lstat, realpath, stat} from 'node:fs/promises';
import {dirname, join, relative} from 'node:path';
import {
  bindIdentity,
  isWithin,
  mountAround,
  mountsBelow,
  type Mount,
} from '../../kit/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import type {PlaceJob} from '../place.ts';
import {mappedUuid} from '../../../base/os/linux/block-devices.ts';
import {bindCommand, propagation} from '../../../base/os/linux/snapshot-commands.ts';
import {logicalVolume, mountOptions} from './lvm.ts';
import {looked, namePrefix, output, snapshotName, type Location, type Volume} from './volume.ts';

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

export async function findSource(job: PlaceJob, path: string): Promise<Source | string> {
  const mounts = await readMounts();
  if (typeof mounts === 'string') return mounts;
  const real = await looked(job, folderOf(path));
  if (typeof real === 'string') return `${path} cannot be read: ${real}`;
  const found = await locate(job, mounts, real.folder);
  return typeof found === 'string' ? `${path}: ${found}` : {...found, path, folder: real.folder};
}

async function folderOf(path: string): Promise<{readonly folder: string}> {
  const real = await realpath(path);
  return {folder: (await stat(real)).isDirectory() ? real : dirname(real)};
}

async function locate(
  job: PlaceJob,
  mounts: readonly Mount[],
  folder: string,
): Promise<Location | string> {
  const [mount, inside] = [mountAround(mounts, folder), bindIdentity(mounts, folder)?.root];
  if (mount === null || inside === undefined)
    return 'its file system was not found in the mount table';
  if (mount.fsType === 'btrfs') return inSubvolume(job, mount, folder);
  if (/zfs/.test(mount.fsType)) {
    return 'it is on ZFS: use type = zfs, which replicates snapshots, or set snap = no';
  }
  const uuid = await mappedUuid(mount.numbers);
  if (uuid?.startsWith('LVM-') !== true || !mountOptions.has(mount.fsType)) {
    return (
      `it is on ${mount.source} (${mount.fsType}), where no snapshot is possible. Move it to ` +
      'btrfs or to an LVM volume with ext4 or XFS, or set snap = no'
    );
  }
  const volume = await logicalVolume(job, mount);
  return typeof volume === 'string' ? volume : {volume, inside};
}

/** Returns the sources with their volumes, or an error message if snapshots can not be used. */
export async function findSources(
  job: PlaceJob,
  paths: readonly string[],
): Promise<readonly Source[] | string> {
  const mounts = await readMounts();
  if (typeof mounts === 'string') return mounts;
  const sources: Source[] = [];
  for (const path of paths) {
    const source = await findSource(job, path);
    if (typeof source === 'string') return source;
    // Refuse a source that has other file systems mounted below it. In the snapshot their mount
    // points would be empty, so rsync would delete their files on the receiver.
    const {folder} = source;
    const [below] = mountsBelow(mounts, folder);
    if (below !== undefined) {
      const hint = 'in "src", list only directories that have no mounts below them';
      return `${below} is mounted below ${folder}, and would not be in the snapshot: ${hint}`;
    }
    sources.push(source);
  }
  const fault = await propagationFault(job);
  return fault ?? sources;
}

/**
 * Returns an error message unless the root mount has shared propagation, otherwise null.
 * rsync runs in its own mount namespace, which gets a copy of every mount of the host. Without
 * shared propagation, an unmount on the host does not remove that copy. The file systems of other
 * services would then stay in use until the transfer ends.
 */
async function propagationFault(job: PlaceJob): Promise<string | null> {
  const printed = await output(job, 'status', propagation.query);
  if (typeof printed === 'string') return printed;
  return printed.stdout.includes('shared')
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

// Takes btrfs snapshots for rsync (`snap = yes`). A snapshot is stored in the top folder of its
// subvolume. btrfs has no tags that could mark our snapshots. So we recognize them by three things:
// the name, the read-only flag, and the parent subvolume.

/** The inode number of the top folder of every subvolume. */
const topInode = 256;
/**
 * In a snapshot, a nested subvolume appears as an empty folder. That folder has this inode number.
 */
const stubInode = 2;

const show = (job: PlaceJob, path: string) =>
  output(job, 'status', ['btrfs', 'subvolume', 'show', path]);

function fieldOf(text: string, name: string): string | undefined {
  return new RegExp(`^\\t${name}:\\s+(\\S+)`, 'm').exec(text)?.[1];
}

async function inSubvolume(
  job: PlaceJob,
  mount: Mount,
  folder: string,
): Promise<Location | string> {
  let top = folder;
  for (;;) {
    const facts = await looked(job, lstat(top));
    if (typeof facts === 'string') return `${top} cannot be read: ${facts}`;
    if (facts.ino === topInode) break;
    if (top === mount.mountPoint) {
      return (
        `the mount at ${top} shows only a subdirectory of a btrfs subvolume: mount the ` +
        'whole subvolume'
      );
    }
    top = dirname(top);
  }
  const shown = await show(job, top);
  if (typeof shown === 'string') return shown;
  const uuid = fieldOf(shown.stdout, 'UUID');
  if (uuid === undefined) return `btrfs reports no UUID for ${top}`;
  return {volume: volumeOf(job, top, uuid), inside: `/${relative(top, folder)}`};
}

function volumeOf(job: PlaceJob, top: string, uuid: string): Volume {
  const snapshot = join(top, `.${snapshotName(job, uuid)}`);
  return {
    snapshot,
    create: ['btrfs', 'subvolume', 'snapshot', '-r', top, snapshot],
    remove: ['btrfs', 'subvolume', 'delete', snapshot],
    mount: (folder) => bindCommand(snapshot, folder),
    async exists(now) {
      const facts = await looked(now, lstat(snapshot));
      if (typeof facts === 'string') return facts === 'ENOENT' ? false : `${snapshot}: ${facts}`;
      const foreign =
        `${snapshot} is not a read-only snapshot of ${top}, and ha needs this path for its own ` +
        `snapshot: rename or remove ${snapshot}`;
      if (facts.ino !== topInode) return foreign;
      const shown = await show(now, snapshot);
      if (typeof shown === 'string') return shown;
      const isChild = fieldOf(shown.stdout, 'Parent UUID') === uuid;
      return isChild && fieldOf(shown.stdout, 'Flags') === 'readonly' ? true : foreign;
    },
    async lacks(now, inside) {
      const stubs = ['-type', 'd', '-inum', String(stubInode), '!', '-name', `.${namePrefix}*`];
      const argv = ['find', join(snapshot, inside), ...stubs, '-print', '-quit'];
      const found = await output(now, 'status', argv);
      if (typeof found === 'string') return found;
      if (found.stdout === '') return null;
      const nested = join(top, relative(snapshot, found.stdout.trimEnd()));
      return (
        `${nested} is a nested subvolume, and would be empty in the snapshot: in "src", ` +
        'list only directories that contain no subvolume'
      );
    },
  };
}
