/**
 * Refuses to move a pool between hosts that ZFS can not tell apart. Even with `multihost`, ZFS
 * prevents a double import only if the host ids differ. So a host with a missing or duplicate id is
 * allowed to import a pool only if this host was the last to use the pool. If another host used it
 * last, that host could reboot and import the pool too, without ZFS noticing.
 */

import {hostIdFault} from '../../../base/common/host-id.ts';
import {isSameHost} from '../../../base/common/ids.ts';
import {system, systemOf} from '../../../base/os/system.ts';
import {call, stepOf, type Act} from '../../kit.ts';
import {hostIdHere} from '../../../base/host/host-id.ts';
import {lastUser} from '../../../base/host/pool-label.ts';
import type {ZpoolResource} from './type.ts';

/** Returns why the pool must not be imported here. Null if it may be imported. */
export async function hostIdRefusal(act: Act<ZpoolResource>): Promise<string | null> {
  const {host, resource, context} = act;
  const own = await hostIdHere(host.root, host.platform);
  const others = otherHostIds(act);
  const known = hostIdFault(own, others);
  if (known === null && others.every(({hostId}) => hostId !== undefined)) return null;
  const ask = (argv: readonly string[], limitMs = Infinity) =>
    call({...stepOf(act, limitMs), action: 'status', argv});
  const last = await lastUser(resource, ask);
  const isOurs = last !== null && isSameHost(host.node, last.name);
  const fault = known ?? (isOurs || last === null ? null : hostIdFault(own, [last]));
  if (fault === null) return null;
  const {name} = resource;
  const remedy = (host.platform === undefined ? system : await systemOf(host.platform)).zfs
    .newHostId;
  if (isOurs) {
    context.log(
      `${fault}. Importing ${name} is still allowed, because this host was the last to use ` +
        `the pool. To correct the host id: ${remedy}`,
    );
    return null;
  }
  const harm = 'ZFS would not notice another host writing to the pool';
  return `${name} was not imported: ${fault}, so ${harm}. To correct this: ${remedy}`;
}

export function otherHostIds({
  host,
  context,
}: Act<ZpoolResource>): Parameters<typeof hostIdFault>[1] {
  return context.service.nodes
    .filter((node) => node !== host.node)
    .map((name) => ({name, hostId: host.hostIds?.().get(name)}));
}
