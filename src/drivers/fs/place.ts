/**
 * Where a file system is mounted: on this host, or in the container of its service. The files and
 * the mount table of a container can be read through its first process.
 */

import type {FsResource} from './mount/type.ts';
import {containerPid} from '../container/first-process.ts';
import {mountsOf, rootOf} from '../../base/os/linux/mounts.ts';
import {readMounts, type MountsRead} from './read-mounts.ts';
import type {Act} from '../kit.ts';

export interface MountPlace {
  readonly mounts: () => Promise<MountsRead>;
  /**
   * The process whose mount table is read: the pid of the container's first process, or `self` for
   * the host.
   */
  readonly process: string;
  /**
   * The root folder of the container that has the mount. With this prefix, the host can
   * read a path inside the container. Empty if the file system is mounted on this host.
   */
  readonly root: string;
}

export const onHost: MountPlace = {mounts: readMounts, process: 'self', root: ''};

/**
 * Finds out whether the file system belongs to this host or to a container. Returns an error
 * message if the container has no running process.
 */
export async function placeOf(act: Act<FsResource>): Promise<MountPlace | string> {
  if (!act.resource.encap) return onHost;
  const pid = await containerPid(act);
  if (typeof pid === 'string') return pid;
  const process = String(pid);
  return {mounts: () => mountsOf(process), process, root: rootOf(process)};
}
