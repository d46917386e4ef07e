/**
 * Decides whether a missing program file proves that its resource is down. It does if the program
 * lives on one of the service's file systems, and that file system is not mounted on this node. If
 * the file is missing for any other reason, the state of the resource is unknown.
 */

import {lstat, readlink} from 'node:fs/promises';
import {dirname, resolve} from 'node:path';
import {mountAt} from '../../fs/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import {inTime} from '../../../base/host/in-time.ts';
import type {ActContext} from '../../kit/context.ts';

/** Maximum number of links that are followed. */
const linksMax = 8;

/**
 * Checks whether `path` is missing because one of the service's file systems is not mounted. If so,
 * returns the mount point of that file system. Null if the path exists, or if it is missing for an
 * unknown reason.
 */
export function missingMount(
  path: string,
  {service, deadline}: ActContext,
): Promise<string | null> {
  const points = service.resources.flatMap((one) =>
    one.type === 'fs' && !one.encap ? [one.mountPoint] : [],
  );
  if (points.length === 0) return Promise.resolve(null);
  // It is also asked after a check that has used up the time.
  const what = {name: `away ${path}`, deadlineMs: deadline.limitMs, late: null};
  return inTime(what, () => missingBelow(path, points));
}

async function missingBelow(path: string, points: readonly string[]): Promise<string | null> {
  let place = path;
  for (let links = 0; links < linksMax; links += 1) {
    const target = await readlink(place).catch(() => null);
    if (target === null) break;
    place = resolve(dirname(place), target);
  }
  const point = points.find((one) => place.startsWith(`${one}/`));
  if (point === undefined) return null;
  const found = await lstat(place).catch((error: NodeJS.ErrnoException) => error.code ?? '');
  if (found !== 'ENOENT') return null;
  // The program file is missing. If its file system is not mounted, this proves that the resource
  // is down. If the file system is mounted, somebody has deleted the file and the program could
  // still be running, so return null.
  const mounts = await readMounts();
  return typeof mounts !== 'string' && mountAt(mounts, point) === null ? point : null;
}
