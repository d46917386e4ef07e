/** What the import knows about single agents, and which resources can not run without Pacemaker. */

import {isTrue, type Primitive, type Resource} from './cib.ts';

const isAgent = ({standard, type}: Primitive, names: RegExp): boolean =>
  standard === 'ocf' && names.test(type);

export const isDrbd = (one: Primitive): boolean =>
  isAgent(one, /^drbd$/) && /^(?:linbit|heartbeat)$/.test(one.provider);
export const isAddress = (one: Primitive): boolean => isAgent(one, /^(?:IPaddr2?|IPv6addr)$/);
export const isPing = (one: Primitive): boolean => isAgent(one, /^pingd?$/);
export const isEthmonitor = (one: Primitive): boolean => isAgent(one, /^ethmonitor$/);
export const isDevice = ({standard}: Primitive): boolean => standard === 'stonith';

/** These only report to Pacemaker, or about it. Nothing else needs them in order to work. */
export const isReporter = (one: Primitive): boolean =>
  isAgent(one, /^(?:ClusterMon|Health\w+|SysInfo|NodeUtilization|attribute|ifspeed)$/) ||
  isAgent(one, /^(?:drbd-attr|ovsmonitor|storage-mon|azure-events.*|(?:lxd|machine)-info)$/);

/** False for a resource whose work the daemon does itself, or that has none without Pacemaker. */
export const isWorkload = (one: Primitive): boolean =>
  ![isPing, isEthmonitor, isDevice, isReporter].some((is) => is(one));

const withRoles = (
  'SAPInstance Stateful conntrackd db2 galera mariadb mpathpersist mysql pgsql ' +
  'rabbitmq-server-ha redis sg_persist'
).split(' ');

/** True if the agent has the action `promote`, or is unknown and might have it. */
export const mayHaveRoles = ({provider, type}: Primitive): boolean =>
  withRoles.includes(type) || !['heartbeat', 'pacemaker'].includes(provider);

/** Returns why no section can stand for the primitive. Null if one can. */
export function whyUnsupported(resource: Resource, one: Primitive): string | null {
  const {standard, provider, type, parameters} = one;
  if (standard === '') return 'this resource names neither an agent nor an existing template';
  if (!['ocf', 'systemd', 'service', 'upstart', 'lsb'].includes(standard)) {
    return `resources of class ${standard} are not supported`;
  }
  if (isAgent(one, /^remote$/)) {
    return 'ha does not support remote nodes: install understudy on the remote node';
  }
  if (isAgent(one, /^(?:controld|o2cb|clvmd?|lvmlockd|rabbitmq-cluster|booth-site)$/)) {
    return `ocf:${provider}:${type} works only with the daemons of Pacemaker and corosync`;
  }
  const fsType = parameters.all.get('fstype') ?? '';
  if (isAgent(one, /^Filesystem$/) && /^(?:gfs|ocfs)2$/.test(fsType)) {
    return `${fsType} needs the lock manager of the old cluster`;
  }
  return resource.clone === 'no' ? null : whyNoClone(resource, one);
}

function whyNoClone({id, clone, meta}: Resource, one: Primitive): string | null {
  const perNode = Number(meta.get('clone-node-max') ?? '1');
  if (perNode > 1 && isTrue(meta.get('globally-unique') ?? 'true')) {
    return `${id} has up to ${perNode} instances on a node, but ha runs only one`;
  }
  if (clone !== 'promotable') return whyExclusive(one);
  const primaries = Number(meta.get('promoted-max') ?? meta.get('master-max') ?? '1');
  if (primaries !== 1) return `${id} is promoted on ${primaries} nodes, but ha has one primary`;
  return one.standard === 'ocf' ? null : 'only an OCF agent can be promoted';
}

const sharedFileSystems =
  /^(?:nfs4?|efs|cvfs|smbfs|cifs|none|glusterfs|ceph|tmpfs|overlay(?:fs)?|lustre)$/;

/** These agents take care of a clone only if Pacemaker tells them that they are in one. */
function whyExclusive(one: Primitive): string | null {
  const {all, on} = one.parameters;
  const differs = (name: string): boolean => on.some(({values}) => values.has(name));
  if (isAddress(one) && !differs('ip') && !differs('ipv6addr')) {
    return all.get('nic') === 'lo' ? null : 'ha cannot share one address between nodes';
  }
  if (!isAgent(one, /^Filesystem$/) || isTrue(all.get('force_clones') ?? '')) return null;
  if (sharedFileSystems.test(all.get('fstype') ?? '')) return null;
  return 'its fstype is not known to be safe on several nodes at once';
}
