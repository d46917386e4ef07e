/**
 * Parses the text of a mount table (/proc/PID/mountinfo, see proc(5)), and finds mounts in it.
 * These functions never access a mounted file system, so they can not hang.
 */

export interface Mount {
  /**
   * `MAJOR:MINOR` of the file system. For btrfs, nfs and tmpfs this is not the number of a device.
   */
  readonly numbers: string;
  /**
   * The folder inside the file system whose content appears at the mount point. This is usually
   * `/`. For a bind mount it can be another folder.
   */
  readonly root: string;
  readonly mountPoint: string;
  readonly fsType: string;
  /** The source that was given to mount: a device, HOST:/PATH or any other word. */
  readonly source: string;
  /** True if this mount or its file system is read-only. */
  readonly isReadOnly: boolean;
  /** Set if the kernel says that it has shut the file system down, as newer versions of ext4 do. */
  readonly isShutDown?: true;
}

/** The mounts in the order of the mount table. A mount that covers another one comes after it. */
export function parseMountInfo(text: string): readonly Mount[] {
  return text.split('\n').flatMap((line) => mountOf(line) ?? []);
}

function mountOf(line: string): Mount | null {
  const [left, right] = splitOnce(line, ' - ');
  const [, , numbers, root, mountPoint, flags] = left.split(' ');
  const [fsType, source, superFlags] = (right ?? '').split(' ');
  if (numbers === undefined || root === undefined || mountPoint === undefined) return null;
  if (fsType === undefined || source === undefined) return null;
  const words = [...(flags ?? '').split(','), ...(superFlags ?? '').split(',')];
  return {
    numbers,
    root: unescaped(root),
    mountPoint: unescaped(mountPoint),
    fsType,
    source: unescaped(source),
    // After an error, newer versions of ext4 add `emergency_ro` but still show `rw`.
    isReadOnly: words.includes('ro') || words.includes('emergency_ro'),
    ...(words.includes('shutdown') && {isShutDown: true}),
  };
}

function splitOnce(text: string, separator: string): readonly [string, string?] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + separator.length)];
}

/** Decodes blanks, tabs, line ends and backslashes, which are written as `\040` and so on. */
function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
}

/**
 * Returns the mount that is visible at a path. If several mounts have this path, the last one in
 * the mount table covers the others. Returns null if nothing is mounted at the path.
 */
export function mountAt(mounts: readonly Mount[], path: string): Mount | null {
  return mounts.findLast((mount) => mount.mountPoint === path) ?? null;
}

/** The mount that contains a path: the one with the longest matching mount point. */
export function mountAround(mounts: readonly Mount[], path: string): Mount | null {
  let around: Mount | null = null;
  for (const mount of mounts) {
    if (!isWithin(path, mount.mountPoint)) continue;
    if (around === null || mount.mountPoint.length >= around.mountPoint.length) around = mount;
  }
  return around;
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

export function isWithin(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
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
