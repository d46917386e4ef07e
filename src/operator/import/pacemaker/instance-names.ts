/**
 * Lets an OCF agent find a program that Pacemaker has started, instead of starting a second copy.
 * Many agents derive the name of a process, file or container from OCF_RESOURCE_INSTANCE. Pacemaker
 * sets this variable to the resource id, but understudy uses a different value. So the importer
 * passes the old process, file and container names to the agent as explicit parameters.
 */

import {createHash} from 'node:crypto';
import type {Notes} from '../notes.ts';
import type {Primitive} from './cib.ts';

/** The directory for temporary files of the agents (HA_RSCTMP). */
const temporary = '/run/resource-agents';

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

type Parameter = readonly [name: string, value: string];

/** For each agent: the parameters whose default value contains the id of the resource. */
const defaults: Readonly<Record<string, (id: string) => readonly Parameter[]>> = {
  'heartbeat:AoEtarget': (id) => [['pid', `${temporary}/AoEtarget-${id}.pid`]],
  'heartbeat:Dummy': (id) => [['state', `${temporary}/Dummy-${id}.state`]],
  'heartbeat:Pure-FTPd': (id) => [['pidfile', `${temporary}/pure-ftpd-${id}.pid`]],
  'heartbeat:Stateful': (id) => [['state', `${temporary}/Stateful-${id}.state`]],
  'heartbeat:anything': (id) => [['pidfile', `/var/run/anything_${id}.pid`]],
  'heartbeat:corosync-qnetd': (id) => [
    ['pid', `/var/run/corosync-qnetd/corosync-qnetd-${id}.pid`],
    ['ipc_sock', `/var/run/corosync-qnetd/corosync-qnetd-${id}.sock`],
  ],
  'heartbeat:docker': (id) => [['name', id]],
  // By default, the agent derives the SCSI id and the serial number from the resource id. iSCSI
  // initiators identify the disk by these two values, so the import must not change them.
  'heartbeat:iSCSILogicalUnit': (id) => [
    ['scsi_id', id.slice(0, 16)],
    ['scsi_sn', md5(id).slice(0, 8)],
  ],
  'heartbeat:kamailio': (id) => [['pidfile', `/var/run/kamailio_${id}/kamailio.pid`]],
  'heartbeat:mysql-proxy': (id) => [['pidfile', `${temporary}/mysql-proxy-${id}.pid`]],
  'heartbeat:podman': (id) => [['name', id]],
  'heartbeat:pound': (id) => [['name', id]],
  'heartbeat:rkt': (id) => [['name', id]],
  'heartbeat:varnish': (id) => [['name', id]],
  'pacemaker:Dummy': (id) => [['state', `/var/run/Dummy-${id}.state`]],
  'pacemaker:Stateful': (id) => [['state', `/var/run/Stateful-${id}.state`]],
};

/**
 * Agents that derive names from the resource id, and have no parameter to override these names. The
 * importer can only warn about them.
 */
const fixed = [
  'Delay',
  'MailTo',
  'SendArp',
  'Xen',
  'azure-lb',
  'db2',
  'exportfs',
  'gcp-ilb',
  'iSCSILogicalUnit',
  'nfsnotify',
  'portblock',
  'sfex',
];
const knownProviders = ['heartbeat', 'linbit', 'pacemaker'];

/**
 * Returns the parameters of a resource. Adds the parameters that give files and containers the same
 * names as in Pacemaker.
 */
export function withOldNames(
  {id, provider, type, parameters, ...place}: Primitive,
  notes: Notes,
): Primitive['parameters'] {
  const agent = `${provider}:${type}`;
  const isFixed = provider === 'heartbeat' && fixed.includes(type);
  if (isFixed || !knownProviders.includes(provider)) {
    const text =
      `${id}: ocf:${agent} might look for its process or file by the resource name. In ha, the ` +
      'resource has a different name, so the agent might miss the running instance. Stop the ' +
      'resource in Pacemaker before you start the ha daemon.';
    notes.missing(place, text);
  }
  const old = Object.hasOwn(defaults, agent) ? defaults[agent]!(id) : [];
  return {...parameters, all: new Map([...old, ...parameters.all])};
}
