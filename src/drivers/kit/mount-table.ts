/** Finds mounts in a mount table. This never accesses a file system, so it can not hang. */

import {isWithin, mountAround, type Mount} from '../../base/os/parts/storage.ts';

export {isWithin, mountAround, type Mount};

/**
 * Returns the mount that is visible at a path. If several mounts have this path, the last one in
 * the mount table covers the others. Returns null if nothing is mounted at the path.
 */
export function mountAt(mounts: readonly Mount[], path: string): Mount | null {
  return mounts.findLast((mount) => mount.mountPoint === path) ?? null;
}

/**
 * The mount points below a path, in the order in which they must be unmounted: the latest mount
 * first.
 */
export function mountsBelow(mounts: readonly Mount[], path: string): readonly string[] {
  return mounts
    .map((mount) => mount.mountPoint)
    .filter((point) => point !== path && isWithin(point, path))
    .toReversed();
}

/**
 * The mount table does not show the source path of a bind mount. It shows the file system that
 * contains the source (`numbers`), and the source's path within that file system (`root`). Returns
 * these two values for a bind mount of `path`.
 */
export function bindIdentity(
  mounts: readonly Mount[],
  path: string,
): Pick<Mount, 'root' | 'numbers'> | null {
  const around = mountAround(mounts, path);
  if (around === null) return null;
  const below = path.slice(around.mountPoint === '/' ? 0 : around.mountPoint.length);
  const root = around.root === '/' ? below || '/' : `${around.root}${below}`;
  return {root, numbers: around.numbers};
}
