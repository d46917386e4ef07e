/** Decides from the mount table whether and where the file system of a resource is mounted. */

import type {FsResource} from './type.ts';
import type {ResourceConfig} from '../../../config/types.ts';
import type {Identity} from '../../kit/device-identity.ts';
import {bindIdentity, mountAt, type Mount} from '../../kit/mount-table.ts';

export type MountVerdict =
  /** The resource's file system is mounted on the mount point. */
  | {readonly kind: 'mounted'; readonly mount: Mount}
  | {readonly kind: 'absent'}
  /** Another file system is mounted on the mount point. */
  | {readonly kind: 'in-use'; readonly by: Mount}
  /**
   * A disk is mounted on the mount point. The configured device does not exist any more, so it is
   * unknown whether this disk is the configured one.
   */
  | {readonly kind: 'unsure'; readonly by: Mount}
  /** The file system of this resource is mounted at another place. */
  | {readonly kind: 'elsewhere'; readonly at: string};

/**
 * Finds out where the resource's file system is mounted. `identity` describes its device, and is
 * null if there is no device (nfs, tmpfs) or the device is missing. `beside` lists mount points to
 * ignore, because the service mounts other btrfs subvolumes there.
 */
export function judgeMount(
  resource: FsResource,
  mounts: readonly Mount[],
  identity: Identity | null,
  beside: readonly string[] = [],
): MountVerdict {
  const isOurs = matcher(resource, mounts, identity);
  const there = mountAt(mounts, resource.mountPoint);
  if (there !== null && isOurs(there)) return {kind: 'mounted', mount: there};
  const isElsewhere = (one: Mount): boolean => isOurs(one) && !beside.includes(one.mountPoint);
  const other = isExclusive(resource) ? mounts.find(isElsewhere) : undefined;
  if (other !== undefined) return {kind: 'elsewhere', at: other.mountPoint};
  if (there === null) return {kind: 'absent'};
  const isUnsure = identity === null && isOnDisk(resource) && there.source.startsWith('/dev/');
  return {kind: isUnsure ? 'unsure' : 'in-use', by: there};
}

/**
 * True if the file system is on a device or in an image file. False for ZFS, network shares, tmpfs
 * and bind mounts.
 */
export function isOnDisk(resource: FsResource): boolean {
  return isExclusive(resource) && resource.fsType !== 'zfs';
}

/**
 * True if the file system must not be mounted in two places at once. False for network shares,
 * tmpfs and bind mounts.
 */
export function isExclusive({fsType}: FsResource): boolean {
  return !['nfs', 'nfs4', 'tmpfs', 'bind'].includes(fsType);
}

function matcher(
  resource: FsResource,
  mounts: readonly Mount[],
  identity: Identity | null,
): (mount: Mount) => boolean {
  const {fsType, device} = resource;
  if (fsType === 'bind') {
    const bound = bindIdentity(mounts, identity?.path ?? device);
    // A table without numbers, as that of FreeBSD, names the folder itself.
    return (mount) =>
      mount.numbers === ''
        ? [device, identity?.path].includes(mount.source)
        : mount.root === bound?.root && mount.numbers === bound.numbers;
  }
  // A file system of zfs-fuse has the type `fuse.zfs` in the mount table.
  if (fsType === 'zfs') {
    return (mount) => /^(?:fuse\.)?zfs$/.test(mount.fsType) && mount.source === device;
  }
  if (fsType === 'tmpfs') {
    // FreeBSD calls the source of each one `tmpfs`.
    return ({fsType: type, source, numbers}) =>
      type === 'tmpfs' && (source === device || (numbers === '' && source === 'tmpfs'));
  }
  if (fsType === 'nfs' || fsType === 'nfs4') {
    const wanted = withoutSlash(device);
    return (mount) => /^nfs4?$/.test(mount.fsType) && withoutSlash(mount.source) === wanted;
  }
  const numbers = identity?.numbers ?? [];
  const {path = device, loops = [], aliases = []} = identity ?? {};
  const names = [device, path, ...loops.map(loopPath), ...aliases];
  // Match by device number or by device name. The name is needed for btrfs, whose entries in the
  // mount table have no real device number.
  return (mount) => numbers.includes(mount.numbers) || names.includes(mount.source);
}

/**
 * A service may mount several btrfs subvolumes of one disk, each as a resource. Returns the mount
 * points of the subvolumes other than that of `resource`. Normally a second mount of a disk is a
 * conflict, but these mounts are expected.
 *
 * Disabled and neutral resources are left out, so their mounts still count as conflicts. Such a
 * resource could keep a shared disk mounted while the service is reported as down. The disk of a
 * standby resource is the node's own.
 */
export function subvolumesBeside(
  resource: FsResource,
  resources: readonly ResourceConfig[],
): readonly string[] {
  if (resource.fsType !== 'btrfs') return [];
  return resources
    .filter((one) => one.type === 'fs')
    .filter((one) => one.fsType === 'btrfs' && one.device === resource.device)
    .filter((one) => !one.disabled && !one.neutral)
    .filter((one) => subvolumeOf(one) !== subvolumeOf(resource))
    .map(({mountPoint}) => mountPoint);
}

/** The path of the btrfs subvolume that the options name. Null if they name none. */
function subvolumeOf({options}: FsResource): string | null {
  const word = options.findLast((one) => one.startsWith('subvol='));
  if (word === undefined) return null;
  const parts = word.slice('subvol='.length).split('/');
  return parts.filter((part) => part !== '').join('/');
}

function loopPath(name: string): string {
  return `/dev/${name}`;
}

function withoutSlash(source: string): string {
  return source.endsWith(':/') ? source : source.replace(/\/+$/, '');
}
