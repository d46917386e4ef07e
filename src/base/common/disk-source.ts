/** The device, volume group, pool or array on which a resource is stored. */

/**
 * The storage that a resource resides on: a device, a volume group, a ZFS pool or an md array. This
 * is enough to find the physical disks, even while the resource is down.
 */
export type DiskSource =
  | {readonly kind: 'device'; readonly path: string}
  | {readonly kind: 'group' | 'pool'; readonly name: string}
  | {readonly kind: 'array'; readonly uuid: string};

/** `KIND:UUID` of each volume group, volume and file system that could be read, by resource. */
export type StorageIds = Readonly<Record<string, string>>;

/** True for the path of a volume in the volume group `group`. */
export function isVolume(path: string, group: string): boolean {
  const mapped = `/dev/mapper/${group.replaceAll('-', '--')}-`;
  const isMapped = path.startsWith(mapped) && !path.startsWith('-', mapped.length);
  return isMapped || path.startsWith(`/dev/${group}/`);
}
