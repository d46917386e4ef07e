/**
 * Checks resources with `standby = yes`, which stay up on nodes where their service does not run.
 * There are two rules:
 * - A standby resource must be safe to run on two nodes at once.
 * - The service needs at least one non-standby resource, to show which node is active.
 */

import type {Report} from '../findings.ts';
import {isVolume} from './disks-below.ts';
import {kindOf, type ResourceConfig} from './table.ts';

export function checkStandby(
  resources: readonly ResourceConfig[],
  refused: readonly string[],
  report: Report,
): void {
  for (const resource of resources) {
    const {rid, type, place, standby} = resource;
    if (!standby || kindOf(resource).mayStandBy(resource)) continue;
    if (isBelowDrbd(resource, resources) || isDeclaredLocal(resource, resources)) continue;
    const kind = resource.type === 'fs' ? `fs (${resource.fsType})` : type;
    const message =
      `${rid} can not be a standby resource: it would run on all nodes, ` +
      `but a resource of type ${kind} must not be up on two nodes at once`;
    report('HA_CONF_STANDBY', place, message, hintFor(resource, resources));
  }
  const telling = resources.filter(({standby, neutral}) => !standby && !neutral);
  const [first] = resources.filter(({standby}) => standby);
  if (first === undefined || telling.length > 0 || refused.length > 0) return;
  const message =
    `${first.rid} has standby = yes, but the service needs at least one resource ` +
    'without this setting';
  const hint =
    'Standby resources run on all nodes, so they do not tell ha where the service is active. ' +
    'Remove "standby" from one resource.';
  report('HA_CONF_STANDBY', first.place, message, hint);
}

/**
 * True if the resource provides the backing disk of a DRBD device. `standby = yes` is allowed for
 * such a resource: the disk is local, and DRBD needs it on the passive node too, to store the
 * replica.
 */
function isBelowDrbd(resource: ResourceConfig, resources: readonly ResourceConfig[]): boolean {
  return resources.some((one) => {
    if (one.type !== 'disk.drbd' || one.below === undefined) return false;
    if (resource.type === 'disk.vg') return isVolume(one.below, resource.name);
    if (resource.type !== 'disk.lv') return false;
    const mapped = `${resource.group}-${resource.name.replaceAll('-', '--')}`;
    const isIts = one.below.endsWith(`/${resource.name}`) || one.below.endsWith(mapped);
    return isIts && isVolume(one.below, resource.group);
  });
}

/**
 * True for storage with the tag `local`, by which the operator says that each node has its own.
 * Nothing else in a file shows this. A SCSI reservation contradicts it:
 * that is for shared disks.
 */
function isDeclaredLocal(
  {type, tags}: ResourceConfig,
  resources: readonly ResourceConfig[],
): boolean {
  const isReserved = resources.some((one) => one.type === 'disk.scsireserv');
  return ['disk.vg', 'disk.lv', 'fs'].includes(type) && tags.includes('local') && !isReserved;
}

function hintFor(resource: ResourceConfig, resources: readonly ResourceConfig[]): string {
  const drbd = resources.find(({type}) => type === 'disk.drbd');
  if (resource.type === 'disk.lv' && drbd !== undefined) {
    const device = `/dev/${resource.group}/${resource.name}`;
    return (
      `If this volume is the backing disk of ${drbd.rid}, ` +
      `write disk = ${device} in [${drbd.rid}].`
    );
  }
  if (resource.type === 'disk.vg' || resource.type === 'disk.lv') {
    return (
      'If each node has its own disks for it, write tags = local, or remove this section and let ' +
      'the boot activate it. If the disks are shared, remove "standby".'
    );
  }
  if (resource.type !== 'fs') return 'Remove "standby" from this section.';
  const {mountPoint} = resource;
  const isReceiver = resources.some(
    (one) =>
      one.type === 'task.rsync' &&
      [one.dst, one.dstfs ?? '/'].some((path) => `${path}/`.startsWith(`${mountPoint}/`)),
  );
  const local = 'mount the file system through /etc/fstab on each node, and remove this section';
  if (isReceiver) return `rsync replicates into this file system, so ${local}.`;
  return (
    `If each node has its own disk, write tags = local, or ${local}. ` +
    `Otherwise, just remove the key "standby".`
  );
}
