/** The names of the configuration files, and which service a file belongs to. */

import type {ConfigFiles} from '../config-files.ts';

export const clusterFile = 'cluster.conf';
const openhaFiles = ['nodes', 'monitor', 'services', 'logfacility'];
/** As in OpenSVC, `.conf` files with these names do not define a service. */
const reservedNames = ['cluster', 'node', 'auth'];

/** Returns the name of the service that a file defines, or null. */
export function serviceOfFile(file: string): string | null {
  const match = /^([^./][^/]*)\.(?:conf|env)$/.exec(file);
  return match === null || reservedNames.includes(match[1]!) ? null : match[1]!;
}

export function isConfigFile(name: string): boolean {
  return name === clusterFile || openhaFiles.includes(name) || serviceOfFile(name) !== null;
}

/** Returns `NAME.conf` or `NAME.env`, whichever exists. */
export function serviceFileName({texts}: ConfigFiles, service: string): string | null {
  return [`${service}.conf`, `${service}.env`].find((name) => texts.has(name)) ?? null;
}

/** Returns the names of all services that have their own configuration file. */
export function serviceFileNames({texts}: ConfigFiles): readonly string[] {
  return [...texts.keys()].flatMap((file) => serviceOfFile(file) ?? []).sort();
}
