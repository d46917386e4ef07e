/** Finds the device, volume group, pool or array on which a resource is stored. */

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

/**
 * A resource that is stored on disks. Each variant has only the fields that identify the storage.
 */
export type OnDisk =
  | {readonly type: 'disk.vg' | 'disk.zpool'; readonly name: string}
  | {readonly type: 'disk.lv'; readonly group: string}
  | {
      readonly type: 'disk.md';
      readonly uuid: string | null;
      readonly members: readonly string[];
    }
  | {readonly type: 'disk.crypt' | 'fs'; readonly device: string}
  | {readonly type: 'disk.raw'; readonly devices: readonly string[]};

/**
 * Returns what a resource is stored on: devices, a volume group, a pool or an array. The physical
 * disks are looked up from there. For a logical volume, returns the whole volume group, because a
 * SCSI reservation can only cover whole disks.
 */
export function sourcesOf(resource: OnDisk): readonly DiskSource[] {
  switch (resource.type) {
    case 'disk.vg':
      return [{kind: 'group', name: resource.name}];
    case 'disk.lv':
      return [{kind: 'group', name: resource.group}];
    case 'disk.md':
      return resource.uuid === null
        ? resource.members.map((path) => ({kind: 'device', path}))
        : [{kind: 'array', uuid: resource.uuid}];
    case 'disk.zpool':
      return [{kind: 'pool', name: resource.name}];
    case 'disk.crypt':
      return [{kind: 'device', path: resource.device}];
    case 'disk.raw':
      return resource.devices.map((path) => ({kind: 'device', path}));
    case 'fs':
      return resource.device.startsWith('/dev/') ? [{kind: 'device', path: resource.device}] : [];
  }
}

/** True for the path of a volume in the volume group `group`. */
export function isVolume(path: string, group: string): boolean {
  const mapped = `/dev/mapper/${group.replaceAll('-', '--')}-`;
  const isMapped = path.startsWith(mapped) && !path.startsWith('-', mapped.length);
  return isMapped || path.startsWith(`/dev/${group}/`);
}
