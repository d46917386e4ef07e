/** Tells from the stack of disks and file systems whether each node has its own storage. */

import {isVolume} from '../../base/common/disk-source.ts';
import type {Report} from '../findings/findings.ts';
import {kindOf, type ResourceConfig, type ResourceOf} from '../../drivers/types.ts';

type Storage = ResourceOf<'disk.vg' | 'disk.lv' | 'fs'>;

export interface StandbyAround {
  /** The names of sections that could not be read. */
  readonly refused: readonly string[];
  readonly isDisasterNode: boolean;
  /** Reads the resources of each other node of the service. */
  readonly ofOthers: () => readonly (readonly ResourceConfig[])[];
  readonly report: Report;
}

export function isStorage(resource: ResourceConfig): resource is Storage {
  return ['disk.vg', 'disk.lv', 'fs'].includes(resource.type);
}

/** `own` needs no comparison. A hint refuses the resource. */
export function judgeStandby(
  resource: Storage,
  resources: readonly ResourceConfig[],
  around: StandbyAround,
): 'own' | 'compared' | {readonly hint: string} {
  if (isDiskOfDrbd(resource, resources)) return 'own';
  const sharing = whyShared(resource, resources);
  if (sharing !== null) return {hint: `Remove "standby": ${sharing}.`};
  const stopped = resources.find((one) => !one.standby && liesOn(resource, one));
  if (stopped !== undefined) {
    const how = `Write standby = yes in [${stopped.rid}] too, or remove it here.`;
    return {hint: `It lies on ${stopped.rid}, which stops with the service. ${how}`};
  }
  if (resource.tags.includes('local')) return 'own';
  const others = around.ofOthers();
  if (others.length === 0) return 'own';
  const remove = 'If the disks are shared, remove "standby".';
  if (resource.type === 'fs' && ['zfs', 'ufs'].includes(resource.fsType)) {
    return {hint: `If each node has its own disks for it, write tags = local. ${remove}`};
  }
  const isOwn = (one: Storage): boolean =>
    showsOwn(one, resources) || differs(one, others, around.isDisasterNode);
  const stack = resources
    .filter((one) => isStorage(one))
    .filter((one) => one.standby && (liesOn(one, resource) || liesOn(resource, one)));
  if ([resource, ...stack].some(isOwn)) return 'compared';
  const own = 'If each node has its own disks for it, write shared = no. The nodes verify that.';
  return {hint: `${own} ${remove}`};
}

/** True if the key `disk` of a DRBD device names this storage. DRBD needs it on each node. */
function isDiskOfDrbd(resource: Storage, resources: readonly ResourceConfig[]): boolean {
  return resources.some((one) => {
    if (one.type !== 'disk.drbd' || one.below === undefined) return false;
    return resource.type !== 'fs' && hasVolume(resource, one.below);
  });
}

function hasVolume(resource: ResourceOf<'disk.vg' | 'disk.lv'>, path: string): boolean {
  if (resource.type === 'disk.vg') return isVolume(path, resource.name);
  const mapped = `${resource.group}-${resource.name.replaceAll('-', '--')}`;
  const isIts = path.endsWith(`/${resource.name}`) || path.endsWith(mapped);
  return isIts && isVolume(path, resource.group);
}

/** What in the file says that the nodes have the same data there, or null. */
function whyShared(resource: Storage, resources: readonly ResourceConfig[]): string | null {
  if (resource.isShared === true) return 'it has shared = yes';
  if (resources.some(({type}) => type === 'disk.scsireserv')) {
    return 'the service reserves disks, so they are shared';
  }
  const isReplicated = resource.type === 'fs' && /^\/dev\/(?:drbd|hast\/)/.test(resource.device);
  return isReplicated ? 'only the active node can use a replicated disk' : null;
}

function liesOn(upper: Storage, lower: ResourceConfig): boolean {
  if (lower.disabled) return false;
  if (upper.type === 'disk.lv') return lower.type === 'disk.vg' && lower.name === upper.group;
  if (upper.type !== 'fs') return false;
  if (lower.type === 'disk.lv') return hasVolume(lower, upper.device);
  if (lower.type === 'disk.loop') return lower.file === upper.device;
  if (lower.type === 'disk.zpool') return `${upper.device}/`.startsWith(`${lower.name}/`);
  if (lower.type !== 'fs') return kindOf(lower).makes?.(lower, upper.device) === true;
  return [upper.mountPoint, upper.device].some((path) => path.startsWith(`${lower.mountPoint}/`));
}

/** True if the service of this node shows that the storage is the node's own. */
function showsOwn(resource: Storage, resources: readonly ResourceConfig[]): boolean {
  if (resource.isShared === false) return true;
  if (resource.type !== 'fs') {
    const at = resources.indexOf(resource);
    const isOnImage = resources.slice(0, at).some((one) => one.type === 'disk.loop' && one.standby);
    return isOnImage || resources.slice(at).some(({type}) => type === 'disk.drbd');
  }
  return !resource.device.startsWith('/dev/') || resources.some((one) => copiesTo(one, resource));
}

function copiesTo(copy: ResourceConfig, {mountPoint, fsType, options}: ResourceOf<'fs'>): boolean {
  if (copy.type !== 'task.rsync' && copy.type !== 'task.btrfs') return false;
  if (copy.targets.every((one) => one === 'local')) return false;
  if (copy.type === 'task.rsync') return `${copy.dst}/`.startsWith(`${mountPoint}/`);
  return fsType === 'btrfs' || options.some((one) => one.startsWith('subvol='));
}

/** True if each other node names another device, or only the disaster site keeps it up. */
function differs(
  resource: Storage,
  others: readonly (readonly ResourceConfig[])[],
  isDisasterNode: boolean,
): boolean {
  const nameOf = (one: Storage): string =>
    one.type === 'fs' ? one.device : one.type === 'disk.lv' ? one.group : one.name;
  const twins = others
    .flat()
    .filter((one) => isStorage(one))
    .filter(({rid}) => rid === resource.rid);
  if (isDisasterNode && twins.some(({standby}) => !standby)) return true;
  return twins.length > 0 && twins.every((one) => nameOf(one) !== nameOf(resource));
}
