/**
 * Finds out whether the file system of a resource is mounted, or is still in use on this host
 * although its mount is gone. A probe, a start and a stop all begin with this.
 */

import type {FsResource} from './type.ts';
import {
  identify,
  identifyInside,
  type Identity,
  type IdentityRead,
} from '../../kit/device-identity.ts';
import {usedByKernel, devicesBeside} from '../../../base/os/linux/in-kernel.ts';
import {
  isExclusive,
  isOnDisk,
  judgeMount,
  subvolumesBeside,
  type MountVerdict,
} from './judge-mount.ts';
import {mountAt, type Mount} from '../../kit/mount-table.ts';
import {placeOf, type MountPlace} from '../place.ts';
import {keptElsewhere} from '../../../base/os/linux/mounts.ts';
import {system} from '../../../base/os/system.ts';
import type {Act} from '../../kit.ts';

export interface MountAct extends Act<FsResource> {
  /**
   * The mount that the last probe found for each resource. The key consists of the service, the
   * device and the mount point. `free` means that the file system is unmounted and no longer in use
   * on this host.
   */
  readonly known: Map<string, Mount | 'free'>;
}

/** What was found out about the device and the mount point. */
export interface Seen {
  readonly verdict: MountVerdict | Kept;
  readonly identity: Identity | null;
  readonly place: MountPlace;
}

/**
 * A file system that is unmounted but still in use on this host. `how` is a message for the
 * operator that says what is using it.
 */
export interface Kept {
  readonly kind: 'kept';
  readonly how: string;
}

export async function inspectMount(act: MountAct): Promise<Seen | string> {
  const {resource} = act;
  const place = await placeOf(act);
  if (typeof place === 'string') return place;
  const mounts = await place.mounts();
  if (typeof mounts === 'string') return mounts;
  const identity = await identityOf(resource, mounts, place);
  if (identity === 'hung') return `${resource.device} is not responding to stat`;
  const beside = subvolumesBeside(resource, act.context.service.resources);
  const judged = judgeMount(resource, mounts, identity, beside);
  return {verdict: await recall(act, {mounts, judged, identity, place}), identity, place};
}

/**
 * Corrects the verdict from the mount table, with the help of the mount that an earlier probe has
 * recorded. A file system that is still in use here must not be reported as down, because another
 * node could then mount it too. There are two such cases:
 * - The file system is still mounted, but its configured device name has disappeared after a path
 *   failure, or now points to a clone. The mount counts as ours if it matches the recorded one.
 * - The mount is gone, but the file system is still in use, in a container or after `umount -l`.
 *   Every probe repeats this check until the file system is free.
 */
async function recall(
  act: MountAct,
  found: Pick<Seen, 'identity' | 'place'> & {
    readonly mounts: readonly Mount[];
    readonly judged: MountVerdict;
  },
): Promise<MountVerdict | Kept> {
  const {mounts, judged} = found;
  const {known, resource} = act;
  const {mountPoint} = resource;
  const key = keyOf(act);
  if (judged.kind === 'mounted') {
    known.set(key, judged.mount);
    return judged;
  }
  const before = known.get(key);
  if (before === 'free') return judged;
  const isKnown = (one: Mount): boolean =>
    one.numbers === before?.numbers && one.source === before.source && one.root === before.root;
  const there = mountAt(mounts, mountPoint);
  if (there !== null && isKnown(there)) return {kind: 'mounted', mount: there};
  if (judged.kind === 'elsewhere' || !isExclusive(resource)) return judged;
  const how = system.storage.keepsUnmounted ? await heldHow(resource, found, isKnown) : null;
  if (how !== null) return {kind: 'kept', how};
  known.set(key, 'free');
  return judged;
}

/**
 * Checks whether the file system is still in use although our mount has disappeared. Returns a
 * message that describes the use, or null if the file system is free.
 */
async function heldHow(
  resource: FsResource,
  {identity, place}: Pick<Seen, 'identity' | 'place'>,
  isKnown: (mount: Mount) => boolean,
): Promise<string | null> {
  const {numbers: disks = [], aliases = []} = identity ?? {};
  const by = await keptElsewhere((one) => isKnown(one) || disks.includes(one.numbers));
  if (by !== null) return `still mounted in the mount namespace of process ${by}`;
  // If `aliases` is not empty, this is a btrfs file system that is still mounted elsewhere. Skip
  // `usedByKernel`, which would always report it as in use. The other mounts can only be other
  // subvolumes of this service, and each is reported by its own resource.
  if (aliases.length > 0) return null;
  const used = await usedByKernel(disks);
  if (used === null) return null;
  // Make sure that the busy device is still ours. The loop device of an image file may have been
  // reused for a different file in the meantime.
  const now = await identifyAt(resource, place);
  if (typeof now !== 'string' && !disks.some((one) => now.numbers.includes(one))) return null;
  return (
    'still in use, perhaps after a lazy unmount (umount -l). To list the processes that use ' +
    `it, run: fuser -vm /dev/${used}`
  );
}

/** The key of the resource in `known`. */
export function keyOf({context, resource: {device, mountPoint}}: MountAct): string {
  return JSON.stringify([context.service.name, device, mountPoint]);
}

/** True if the mount source is a device or a local folder. */
export function hasDevice(resource: FsResource): boolean {
  return isOnDisk(resource) || (resource.fsType === 'bind' && !resource.encap);
}

/** Looks up the device on this host, or in the container if the resource runs in one. */
function identifyAt(
  {device, statMs, encap}: FsResource,
  {root}: MountPlace,
): Promise<IdentityRead> {
  return encap ? identifyInside(root, device, statMs) : identify(device, statMs);
}

/**
 * Identifies the device of the resource. Null if the resource has no device, or if the device does
 * not exist.
 */
export async function identityOf(
  resource: FsResource,
  mounts: readonly Mount[],
  place: MountPlace,
): Promise<Identity | null | 'hung'> {
  if (!hasDevice(resource)) return null;
  const {statMs: deadlineMs, fsType} = resource;
  const found = await identifyAt(resource, place);
  if (found === 'missing') return null;
  if (found === 'hung' || fsType !== 'btrfs') return found;
  return {...found, aliases: await btrfsSources(found.numbers, {mounts, deadlineMs})};
}

// Finds the mounts of a btrfs file system, given any one of its devices. The mount table alone is
// not enough: it shows only one of the devices, and possibly under another name than the configured
// one (`/dev/mapper/vg1-data` instead of `/dev/vg1/data`). So the devices are asked of Linux, which
// lists all of them while the file system is mounted.

/**
 * Returns the device names under which a btrfs file system appears in the mount table. `numbers`
 * identifies the file system by the `MAJOR:MINOR` of one or more of its devices.
 */
async function btrfsSources(
  numbers: readonly string[],
  {mounts, deadlineMs}: {readonly mounts: readonly Mount[]; readonly deadlineMs: number},
): Promise<readonly string[]> {
  const devices = await devicesBeside(numbers);
  if (devices.length === 0) return [];
  const all = mounts.filter(({fsType}) => fsType === 'btrfs').map(({source}) => source);
  const found: string[] = [];
  for (const source of new Set(all)) {
    const read = await identify(source, deadlineMs);
    const theirs = typeof read === 'string' ? [] : read.numbers;
    if (theirs.some((one) => devices.includes(one))) found.push(source);
  }
  return found;
}
