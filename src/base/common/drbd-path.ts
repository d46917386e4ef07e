/**
 * Returns the symlink that udev creates for a DRBD resource's first device. A service file can use
 * this path instead of `/dev/drbdN`, whose number is only known from drbd.conf.
 */

export function drbdPath(resource: string): string {
  return `/dev/drbd/by-res/${resource}/0`;
}

/**
 * Returns the name of the DRBD resource if `path` has the form that `drbdPath` returns, otherwise
 * null.
 */
export function drbdOfPath(path: string): string | null {
  return /^\/dev\/drbd\/by-res\/([^/]+)\/0$/.exec(path)?.[1] ?? null;
}
