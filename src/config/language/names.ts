/**
 * Predefined names in braces, whose values come from outside the file: `{nodename}`, `{svcname}`.
 */

import {digestText} from '../../base/common/hash.ts';
import type {IniSection} from '../read/ini.ts';

export interface Surroundings {
  readonly service: string;
  readonly cluster: string;
  readonly clusterNodes: readonly string[];
  /** The values that `[cluster]` of cluster.conf sets for the keys in `clusterWords`. */
  readonly clusterValues: Readonly<Record<string, string>>;
  /** Configuration directory. */
  readonly directory: string;
}

/**
 * Keys of `[cluster]` in cluster.conf that change nothing by themselves. They only supply the
 * values for references in service files, such as `{dns}`.
 */
export const clusterWords: readonly string[] = ['dns', 'drpnodes', 'id'];

/** Names of OpenSVC that this version does not support. */
export const absentNames: readonly string[] = [
  'collector_api',
  'dnsnodes',
  'dnsuxsock',
  'dnsuxsockd',
  'nodemgr',
];

const perNode = ['nodename', 'short_nodename'];

/** All predefined names. A test compares the manual with them. */
export const knownNames: readonly string[] = [
  ...perNode,
  'clusterdrpnodes',
  'clusterid',
  'clustername',
  'clusternodes',
  'dns',
  'domain',
  'etc',
  'fqdn',
  'initd',
  'kind',
  'name',
  'namespace',
  'path',
  'private_var',
  'rid',
  'rindex',
  'scaler_name',
  'short_name',
  'svcmgr',
  'svcname',
  'svcpath',
  'var',
];

/** The folder in which OpenSVC's agent keeps its files. */
const agentFolder = '/var/lib/opensvc';

/**
 * The value of the reference `{svcmgr}`: a command that runs ha in place of OpenSVC's `svcmgr`. The
 * path /usr/bin/svcmgr would only work where that file is a symbolic link to ha. Where the file is
 * still OpenSVC's own program, it would start and stop resources behind the daemon's back.
 */
const asSvcmgr = '/usr/bin/env HA_PROGRAM=svcmgr ha';

/**
 * True if the reference `{name}` has a different value on each node, as `{nodename}` does. Keys
 * that must be the same on all nodes can not use such a reference.
 */
export function differsByNode(name: string): boolean {
  return perNode.includes(name);
}

export interface Where {
  readonly section: string;
  /** The node. Null if the value must be the same on all nodes. */
  readonly node: string | null;
}

/**
 * Returns the value of a predefined name. Null if the name does not exist, or has no value in this
 * section, such as `{rid}` in [DEFAULT].
 */
export function namedValue(
  name: string,
  around: Surroundings,
  {section, node}: Where,
): string | null {
  const short = (text: string): string => text.split('.')[0]!;
  const domain = `root.svc.${around.cluster}`;
  const [family = '', index = null] = section.split('#');
  switch (name) {
    case 'nodename':
      return node;
    case 'short_nodename':
      return node === null ? null : short(node);
    case 'clustername':
      return around.cluster;
    case 'clusternodes':
      return around.clusterNodes.join(' ');
    case 'domain':
      return domain;
    case 'etc':
      return around.directory;
    case 'fqdn':
      return `${around.service}.${domain}`;
    case 'initd':
      return `${around.directory}/${around.service}.d`;
    case 'kind':
      return 'svc';
    case 'name':
    case 'path':
    case 'svcname':
    case 'svcpath':
      return around.service;
    case 'namespace':
      return 'root';
    case 'var':
      return agentFolder;
    case 'private_var':
      return `${agentFolder}/svc/${around.service}`;
    case 'rid':
      return index === null && family !== 'app' ? null : section;
    case 'rindex':
      return index;
    case 'short_name':
      return short(around.service);
    default:
      return null;
  }
}

/**
 * Returns the value of a "weak" predefined name, such as `{dns}`. Weak means that a key with the
 * same name in the service file takes precedence. Null if `name` is not one of these names, or if
 * cluster.conf has no value for it.
 */
export function weakName(name: string, around: Surroundings): string | null {
  const {service, cluster, clusterNodes, clusterValues} = around;
  switch (name) {
    case 'cluster.name':
    case 'cluster.cluster.name':
      return cluster;
    case 'cluster.nodes':
    case 'cluster.cluster.nodes':
      return clusterNodes.join(' ');
    case 'clusterid':
    case 'cluster.id':
      return clusterValues['id'] ?? uuidOf(cluster);
    case 'clusterdrpnodes':
    case 'cluster.drpnodes':
      return clusterValues['drpnodes'] ?? '';
    case 'dns':
    case 'cluster.dns':
      return clusterValues['dns'] ?? null;
    case 'svcmgr':
      return asSvcmgr;
    case 'scaler_name':
      // OpenSVC names the instances of a scaled service `1.web`, `2.web` and so on. `{scaler_name}`
      // is the name without that number.
      return service.replaceAll(/\d+\./g, '');
    default:
      return null;
  }
}

/** A UUID that is always the same for a name (RFC 9562, version 8). */
function uuidOf(name: string): string {
  const digits = digestText(name) + digestText(`${name} id`);
  const [, first, second, third, fourth, last] = /^(.{8})(.{4}).(.{3}).(.{3})(.{12})$/.exec(
    digits,
  )!;
  return `${first}-${second}-8${third}-8${fourth}-${last}`;
}

/**
 * Splits `section.key`. The name of a section may contain dots, so the longest name of an existing
 * section is used. Null if there is no such section.
 */
export function splitName(
  name: string,
  sections: ReadonlyMap<string, IniSection>,
): readonly [string, string] | null {
  for (let at = name.lastIndexOf('.'); at > 0; at = name.lastIndexOf('.', at - 1)) {
    const section = name.slice(0, at);
    if (sections.has(section)) return [section, name.slice(at + 1)];
  }
  return null;
}
