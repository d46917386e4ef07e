/** The commands for each type of file system. */

import type {FsResource} from './mount/type.ts';
import {system} from '../../base/os/system.ts';

/** Returns the mount command. If `loop` is true, mount(8) creates a loop device for the image. */
export function mountCommand(
  resource: FsResource,
  device: string,
  {loop}: {readonly loop: boolean},
): readonly string[] {
  const {fsType, mountPoint} = resource;
  const type = system.storage.mountType(fsType);
  const words = [
    ...type.options,
    ...resource.options.filter((word) => word !== 'loop'),
    ...(loop ? ['loop'] : []),
  ];
  const options = words.length === 0 ? [] : ['-o', words.join(',')];
  return ['mount', ...type.words, ...options, device, mountPoint];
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
