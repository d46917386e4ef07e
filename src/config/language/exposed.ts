/**
 * The devices that a disk provides (`{disk#1.exposed_devs[0]}` in OpenSVC), as far as they are
 * known before the disk is up.
 */

import {drbdPath} from '../../base/common/drbd-path.ts';
import {familyOfSection} from './aliases.ts';
import {oldSections} from './generations.ts';

/** A unique name for the device of this resource: `web.disk.1`. */
export function deviceName(service: string, section: string): string {
  return `${service}.${section.replaceAll('#', '.')}`;
}

/** The name that OpenSVC gives to a `[volume#N]` without the key `name`. */
export function volumeName(service: string, section: string): string {
  return `${service}-vol-${section.split('#')[1] ?? '0'}`;
}

/** The folder where OpenSVC mounts a volume. */
export function volumePath(name: string, cluster: string): string {
  return `/srv/${name}.root.vol.${cluster}`;
}

interface Disk {
  readonly service: string;
  readonly section: string;
  /** The value of a key in the section. Null if the section does not have the key. */
  readonly get: (key: string) => string | null;
  /**
   * True if the resource that refers to this disk is a file system or an encrypted disk. The
   * drivers of these resources can find a device from the path of its image file or of its DRBD
   * resource. `exposedDevices` can then return that path, although the device itself is not known
   * until the disk is up.
   */
  readonly isSought: boolean;
}

/**
 * Returns the paths of the devices that a disk provides, separated by blanks. Null if they are not
 * known until the disk is up.
 */
export function exposedDevices({service, section, get, isSought}: Disk): string | null {
  if (familyOfSection(section) !== 'disk') return null;
  const old = oldSections.find((one) => section.toLowerCase().startsWith(`${one.old}#`));
  const name = get('name');
  switch (get('type') ?? old?.type) {
    case 'lv': {
      const group = get('vg');
      return name === null || group === null ? null : `/dev/${group}/${name}`;
    }
    case 'crypt':
      return `/dev/mapper/${name ?? deviceName(service, section)}`;
    case 'md':
      return `/dev/md/${deviceName(service, section)}`;
    case 'raw':
      return get('devs');
    case 'drbd': {
      const resource = get('res');
      return resource === null || !isSought ? null : drbdPath(resource);
    }
    case 'loop':
      // The path of a loop device is not known until the device is up. Return the path of its image
      // file instead, but only for a resource whose driver can find the device from that file
      // (`isSought`).
      return isSought ? get('file') : null;
    default:
      return null;
  }
}

/**
 * Returns the hint for a reference such as `{disk#1.exposed_devs[0]}` that can not be resolved,
 * because the devices are not known until the disk is up.
 */
export function devicesHint(type: string | null): string {
  if (type === 'drbd') {
    return 'Use the device path that "drbdadm sh-dev RESOURCE" prints, such as /dev/drbd0.';
  }
  return type === 'loop'
    ? 'Write the path of the image file itself, and remove the section that has type = loop.'
    : 'Replace the reference with the path of the device, such as /dev/vg1/data.';
}
