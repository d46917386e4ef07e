/**
 * Keeps a service from moving away from the data of a volume that nothing carries to other nodes.
 * The configuration marks such a volume with `staysBehind`. Only the node that ran the service last
 * has its data, unless the mount table shows storage that the service's sections do not name.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import {notReady, refused, unmeasured} from '../../kit.ts';
import type {Act, Readiness, ResourceConfig, Untimed} from '../../kit.ts';
import {lastRunOf} from '../../kit/last-run.ts';
import {mountAround} from '../../kit/mount-table.ts';
import {readMounts} from '../read-mounts.ts';
import type {VolumeResource} from './type.ts';

/** The file systems that show the same files on every node. */
const networkTypes = /^(?:nfs4?|cifs|smb3|smbfs|ceph|fuse\.(?:glusterfs|ceph-fuse)|gfs2|ocfs2)$/;

/** Returns why this node cannot take the service, or null if the volume is no obstacle. */
export async function unreadyVolume(act: Act<VolumeResource>): Promise<Readiness | null> {
  const holder = await holderOf(act);
  if (holder === null) return null;
  const {path} = act.resource;
  return has(act, 'disk.zpool')
    ? unmeasured(`${path} may be in a pool that the start imports`)
    : {...notReady(textOf(act, holder)), bars: true};
}

/** Refuses a start that would leave the volume's data on another node, unless it is forced. */
export async function refusedVolume(act: Act<VolumeResource>): Promise<Untimed | null> {
  const holder = act.context.forced === true ? null : await holderOf(act);
  if (holder === null) return null;
  const force = `ha start ${act.context.service.name} --node ${act.host.node} --force`;
  return refused(`${textOf(act, holder)}. To start without that data, run: ${force}`, 'outdated');
}

/** Returns the other node that alone has the volume's current data, or null. */
async function holderOf(act: Act<VolumeResource>): Promise<NodeName | null> {
  const {host, resource, context} = act;
  const last = resource.staysBehind === true ? lastRunOf(host, context)?.node : undefined;
  if (last === undefined || last === host.node) return null;
  const mounts = await readMounts();
  const {fsType = ''} =
    (typeof mounts === 'string' ? null : mountAround(mounts, resource.path)) ?? {};
  const isCarried =
    networkTypes.test(fsType) ||
    (fsType === 'zfs' && has(act, 'disk.zpool')) ||
    (fsType === 'btrfs' && has(act, 'fs.subvolume'));
  return isCarried ? null : last;
}

function has({context: {service}}: Act, type: ResourceConfig['type']): boolean {
  return service.resources.some((one) => one.type === type && !one.disabled && !one.standby);
}

function textOf({resource: {rid, path}}: Act<VolumeResource>, holder: NodeName): string {
  return (
    `the data in ${path} is only on ${holder}. Put it on an [fs#N], replicate it with [sync#N], ` +
    `or write shared = no in [${rid}] if it is scratch data`
  );
}
