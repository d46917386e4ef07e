/** The commands for each type of file system. */

import type {FsResource, FsType} from '../../config/resources/fs.ts';

/**
 * The command that checks a file system before it is mounted. `e2fsck -p` makes all repairs that
 * need no confirmation.
 */
export function checkCommand(fsType: FsType, device: string): readonly string[] | null {
  if (/^ext[234]$/.test(fsType)) return ['e2fsck', '-p', device];
  // fsck(8) detects the file system type and calls the checker for that type. The checkers for xfs
  // and btrfs do nothing.
  if (fsType === 'auto') return ['fsck', '-T', '-a', device];
  // Before a btrfs file system can be mounted, the kernel must know all of its devices.
  return fsType === 'btrfs' ? ['btrfs', 'device', 'scan'] : null;
}

/**
 * True if the exit code of the file system check allows mounting. For e2fsck, the accepted codes
 * are 0 (clean), 1 (repaired), 32 (cancelled) and 33 (cancelled after a repair). As in OpenSVC, an
 * operator can thus skip a long check by interrupting it. A check that has reached its timeout is
 * refused by the caller. For btrfs, every exit code is accepted: its "check" is only a scan of all
 * devices, and an unrelated device can make the scan fail.
 */
export function checkPassed(fsType: FsType, code: number | null): boolean {
  return fsType === 'btrfs' || (code !== null && [0, 1, 32, 33].includes(code));
}

/** Returns the mount command. If `loop` is true, mount(8) creates a loop device for the image. */
export function mountCommand(
  resource: FsResource,
  device: string,
  {loop}: {readonly loop: boolean},
): readonly string[] {
  const {fsType, mountPoint} = resource;
  const words = [...resource.options.filter((word) => word !== 'loop'), ...(loop ? ['loop'] : [])];
  const options = words.length === 0 ? [] : ['-o', words.join(',')];
  if (fsType === 'bind') return ['mount', '--bind', ...options, device, mountPoint];
  return ['mount', '-t', fsType, ...options, device, mountPoint];
}

export function unmountCommand(mountPoint: string): readonly string[] {
  return ['umount', mountPoint];
}

/**
 * The command for a forced unmount, which loses unwritten data. So it is used only for a network
 * share whose server does not respond.
 */
export function forceCommand(mountPoint: string): readonly string[] {
  return ['umount', '-f', mountPoint];
}
