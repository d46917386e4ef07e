/**
 * The identifier of an open disk or file. It stays the same after a reboot, under another device
 * name and on another path to the disk. If no such identifier exists, none is returned, because an
 * identifier that changes would make a healthy disk look like a replacement.
 */

import {fstatSync, readFileSync, realpathSync, statfsSync, statSync} from 'node:fs';
import {dirname} from 'node:path';
import {numbersOf} from './disk-facts.ts';
import {readOr} from './file-text.ts';

/**
 * The file systems that keep inode numbers, by their magic number in statfs(2): ext2 to ext4, XFS,
 * Btrfs, ZFS, NFS, GFS2, OCFS2, CephFS, tmpfs and overlayfs. FAT, FUSE and SMB may invent them.
 */
const keepsInodes = new Set([
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0x6969, 0x01161970, 0x7461636f, 0x00c36400,
  0x01021994, 0x794c7630,
]);

export function diskIdentity(fd: number): string | undefined {
  try {
    const stat = fstatSync(fd, {bigint: true});
    if (stat.isFile()) return fileIdentity(`/proc/self/fd/${fd}`);
    return deviceIdentity(realpathSync(`/sys/dev/block/${numbersOf(stat.rdev)}`));
  } catch {
    return undefined; // The device or the file behind a loop device is not visible here.
  }
}

/** `directory` is that of a block device in /sys. */
export function deviceIdentity(directory: string): string | undefined {
  const valueOf = (name: string): string =>
    readOr(() => readFileSync(`${directory}/${name}`, 'utf8')).trim();
  const partition = valueOf('partition');
  if (partition !== '') return within(deviceIdentity(dirname(directory)), partition);
  const file = valueOf('loop/backing_file');
  if (file !== '') return fileIdentity(file);
  const uuid = valueOf('dm/uuid');
  if (uuid !== '') return mappedIdentity(uuid);
  // Only virtio disks have a serial number in this place.
  const serial = valueOf('serial');
  return (
    worldWide(valueOf('wwid') || valueOf('device/wwid')) ??
    (serial ? `serial.${serial}` : undefined)
  );
}

/** The number of the file system's device is left out, because it may change at a reboot. */
function fileIdentity(path: string): string | undefined {
  const type = Number(BigInt.asUintN(32, statfsSync(path, {bigint: true}).type));
  return keepsInodes.has(type) ? `inode.${statSync(path, {bigint: true}).ino}` : undefined;
}

/** A multipath device gets the identifier of its paths, which scsi_id prefixes with 2 or 3. */
function mappedIdentity(uuid: string): string | undefined {
  const [, partition, whole] = /^part(\d+)-(.+)$/.exec(uuid) ?? [];
  if (whole !== undefined) return within(mappedIdentity(whole), partition!);
  if (uuid.startsWith('LVM-')) return uuid;
  const [, wwid = ''] = /^mpath-(.+)$/.exec(uuid) ?? [];
  return worldWide(wwid.replace(/^3/, 'naa.').replace(/^2/, 'eui.'));
}

/** The kernel builds other forms from the names of a controller, which may differ between paths. */
function worldWide(wwid: string): string | undefined {
  return /^(?:naa|eui|uuid)\.[\da-f-]+$/i.test(wwid) ? wwid.toLowerCase() : undefined;
}

function within(disk: string | undefined, partition: string): string | undefined {
  return disk && `${disk}/${partition}`;
}
