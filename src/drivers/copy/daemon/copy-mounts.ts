/** Checks that the file systems at both ends of a transfer are mounted. */

import type {DataCopyResource} from '../../types.ts';
import {isWithin, mountAround, mountAt} from '../../kit/mount-table.ts';
import {readMounts} from '../../fs/read-mounts.ts';
import type {DataCopy} from './copy-targets.ts';

/**
 * Checks that all source file systems are mounted. Returns an error message, or null if they are. A
 * transfer deletes from the receiver whatever the source lacks, so an unmounted source file system
 * would wipe its replica.
 */
export async function sourceAway({service, resource}: DataCopy): Promise<string | null> {
  if (resource.type !== 'task.rsync') return null;
  const folders = resource.src.map((path) => path.replace(/\/+$/, '') || '/');
  const points = service.resources.flatMap((one) =>
    one.type === 'fs' && !one.encap && !one.disabled ? [one.mountPoint] : [],
  );
  const meant = points.filter((point) =>
    folders.some((folder) => isWithin(folder, point) || isWithin(point, folder)),
  );
  if (meant.length === 0) return null;
  const mounts = await readMounts();
  if (typeof mounts === 'string') return mounts;
  const away = meant.find((point) => mountAt(mounts, point) === null);
  return away === undefined
    ? null
    : `${away} is not mounted on this node, so its files are missing here. A transfer would ` +
        'delete them on the other nodes';
}

/**
 * Returns an error message if the receiver's target file system is not mounted, is read-only, or
 * can not be checked. Otherwise returns null.
 */
export async function notMounted(resource: DataCopyResource): Promise<string | null> {
  const dstfs = resource.type === 'task.rsync' ? resource.dstfs : null;
  if (dstfs === null) return null;
  const mounts = await readMounts();
  if (typeof mounts === 'string') return mounts;
  const path = dstfs.replace(/\/+$/, '') || '/';
  const mount = mountAround(mounts, path);
  if (mount === null || mount.mountPoint !== path) return `${dstfs} is not mounted`;
  return mount.isReadOnly ? `${dstfs} is mounted read-only` : null;
}
