/** Says whether a file system could be mounted here. It reads no disk and asks no server. */

import {realpath, stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import type {FsResource} from './type.ts';
import {allOf, judgePath, onOwnStorage, ready, refusal, unknown} from '../../kit.ts';
import {unlessProvided, unlessStacked, unmeasured, withTools} from '../../kit.ts';
import type {Act, Readiness} from '../../kit.ts';
import {recentReads} from '../../kit/shared-read.ts';
import {system} from '../../../base/os/system.ts';
import {identify, numbersOf, type Identity} from '../../kit/device-identity.ts';
import {hasDevice, identityOf} from './inspect-mount.ts';
import {isOnDisk, judgeMount, subvolumesBeside, type MountVerdict} from './judge-mount.ts';
import {onHost} from '../place.ts';
import {readMounts} from '../read-mounts.ts';
import {lookDataset} from '../zfs-dataset.ts';
import {inTime} from '../../../base/host/in-time.ts';

const recentMounts = recentReads(readMounts);

export function mountReady(act: Act<FsResource>): Promise<Readiness> {
  const {resource, context} = act;
  const {device, mountPoint} = resource;
  return withTools(act, toolsOf(resource), async () => {
    const mounts = await recentMounts();
    if (typeof mounts === 'string') return unknown(mounts);
    const disk = await plainDisk(resource);
    const identity = disk ?? (await identityOf(resource, mounts, onHost));
    if (identity === 'hung') return unknown(`${device} or ${mountPoint} is not responding to stat`);
    const beside = subvolumesBeside(resource, context.service.resources);
    const verdict = judgeMount(resource, mounts, identity, beside);
    if (verdict.kind === 'mounted') return ready(`${device} is mounted on ${mountPoint}`);
    const isFree = disk !== null && verdict.kind === 'absent';
    const point = isFree ? ready(`${mountPoint} is free`) : pointReady(act, verdict);
    return allOf(sourceReady(act, identity), point);
  });
}

function toolsOf({fsType, device}: FsResource): readonly string[] {
  if (fsType === 'zfs') return ['zfs'];
  const {storage} = system;
  const helper = fsType.startsWith('nfs')
    ? storage.mountHelper(fsType)
    : (storage.checkCommand(fsType, device)?.[0] ?? null);
  return ['mount', 'umount', ...(helper === null ? [] : [helper])];
}

/**
 * Recognizes the usual case with two calls: a block device, and a mount point that is a folder
 * without links in its path. Null in all other cases. btrfs is known by its names, not its numbers.
 */
async function plainDisk(resource: FsResource): Promise<Identity | 'hung' | null> {
  const {device, mountPoint, fsType, statMs: deadlineMs} = resource;
  if (!isOnDisk(resource) || fsType === 'btrfs') return null;
  const what = {name: `plain ${device} ${mountPoint}`, deadlineMs, late: 'hung'} as const;
  return inTime(what, async () => {
    // Both are waited for, so that one that hangs keeps its place among the inspections.
    const [found, point] = await Promise.all([
      stat(device).catch(() => null),
      realpath(`${mountPoint}/`).catch(() => null),
    ]);
    if (found?.isBlockDevice() !== true || point !== mountPoint) return null;
    return {kind: 'block', path: device, numbers: [numbersOf(found.rdev)], loops: []} as const;
  });
}

async function sourceReady(act: Act<FsResource>, found: Identity | null): Promise<Readiness> {
  const {device, fsType} = act.resource;
  if (fsType === 'zfs') {
    return unlessStacked(act, async () => {
      const dataset = await lookDataset(act);
      return typeof dataset === 'string' ? refusal(dataset) : ready(`${device} is there`);
    });
  }
  if (fsType === 'tmpfs') return ready('it needs no device');
  if (!hasDevice(act.resource)) return unmeasured(`the server of ${device} is not asked`);
  const isBind = fsType === 'bind';
  const disk = system.storage.mountsImages ? 'device or file' : 'device';
  const judged = judgePath(device, found ?? 'missing', isBind ? 'folder' : disk);
  const need = {path: device, ...(!isBind && {isDevice: true as const})};
  return onOwnStorage(act, device) ?? unlessProvided(act, judged, need);
}

async function pointReady(act: Act<FsResource>, verdict: MountVerdict): Promise<Readiness> {
  const {resource} = act;
  const {mountPoint: path, fsType} = resource;
  const covered = verdict.kind === 'absent' ? onOwnStorage(act, path) : null;
  if (covered !== null) return covered;
  // ZFS makes the mount points of its own file systems.
  const seen = occupiedFault(resource, verdict) ?? (fsType === 'zfs' || (await hasPoint(resource)));
  const found = typeof seen === 'string' ? refusal(seen) : ready(`${path} is free`);
  return unlessProvided(act, found, {path});
}

/** Why the mounts of this host prevent the mount. Null if they do not. */
export function occupiedFault(
  {device, mountPoint}: FsResource,
  verdict: MountVerdict,
): string | null {
  if (verdict.kind === 'elsewhere') return `${device} is already mounted on ${verdict.at}`;
  if (verdict.kind !== 'unsure' && verdict.kind !== 'in-use') return null;
  return (
    `${verdict.by.source} is already mounted on ${mountPoint}, ` +
    `so ${device} cannot be mounted there`
  );
}

/** Whether the mount point exists, or why it, or else its nearest parent, can not be used. */
export async function hasPoint({mountPoint, statMs}: FsResource): Promise<boolean | string> {
  let at = mountPoint;
  let found = await identify(at, statMs);
  while (found === 'missing' && at !== '/') found = await identify((at = dirname(at)), statMs);
  if (found === 'hung') return `${mountPoint}: the file system at this path does not answer`;
  if (found === 'missing' || found.kind !== 'folder') {
    return `${at} is not a directory, so the mount point cannot be used`;
  }
  if (found.path === at) return at === mountPoint;
  // Symbolic links are refused, because the mount table lists only resolved paths. A probe would
  // not find the mount under its configured path.
  const link = `${at === mountPoint ? 'it' : at} resolves to ${found.path}`;
  return `${mountPoint}: the path must not contain symbolic links, but ${link}`;
}
