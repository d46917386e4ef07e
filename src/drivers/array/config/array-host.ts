/**
 * Checks `[array#NAME]` on this host: the key or password file, and the program that accesses the
 * array.
 */

import {commandLine} from '../../../base/common/shell-word.ts';
import type {ArrayConfig} from './array.ts';
import type {Report} from '../../../config/findings/findings.ts';
import type {HostFacts} from '../../../config/host-facts.ts';

/**
 * Returns the path of the array's SSH key or password file. The list is empty for `method = proxy`,
 * where the node authenticates with a UUID instead of a file.
 */
function arraySecret({access}: ArrayConfig): readonly string[] {
  if (access.method === 'proxy') return [];
  return [access.method === 'ssh' ? access.key : access.passwordFile];
}

/** The file with the certificates that verify the proxy. */
function arrayCertificate({access}: ArrayConfig): readonly string[] {
  return access.method === 'proxy' && access.caFile !== null ? [access.caFile] : [];
}

/** Returns the array's credential and certificate files, which are checked on this host. */
export function arrayFiles(array: ArrayConfig): readonly string[] {
  return [...arraySecret(array), ...arrayCertificate(array)];
}

/**
 * Says how to give root its own copy of the array's secret, in the configuration directory. Null if
 * `path` is not that secret, or is in this directory already.
 */
export function copyAdvice(array: ArrayConfig, path: string, directory: string): string | null {
  if (!arraySecret(array).includes(path) || path.startsWith(`${directory}/`)) return null;
  const key = array.access.method === 'ssh' ? 'key' : 'pwf';
  const copy = `${directory}/array-${array.name}.${key}`;
  const command = commandLine(['install', '-m', '600', path, copy]);
  return `Run "${command}" on each node, and write ${key} = ${copy}.`;
}

/** The programs that this host needs to access the array. */
export function arrayProgram({access}: ArrayConfig): readonly string[] {
  return access.method === 'cli' ? [access.program] : [];
}

/**
 * Checks the files and programs that the storage arrays need. A file or program is skipped if
 * `facts` has no information about it.
 */
export function checkArrayHost(
  arrays: readonly ArrayConfig[],
  facts: HostFacts,
  report: Report,
): void {
  for (const array of arrays) {
    const secrets = arraySecret(array);
    for (const path of [...secrets, ...arrayCertificate(array)]) {
      const fact = facts.credentials?.get(path);
      if (fact === null) {
        const message = `${path} is missing or cannot be read`;
        report('HA_CONF_ARRAY_FILE', array.place, message);
      } else if (fact !== undefined && secrets.includes(path) && (fact.mode & 0o077) !== 0) {
        const found = (fact.mode & 0o777).toString(8).padStart(4, '0');
        const message = `${path} must have mode 0600, but has ${found}`;
        report('HA_CONF_ARRAY_SECRET', array.place, message, `Run "chmod 600 ${path}".`);
      }
    }
    for (const program of arrayProgram(array)) {
      const fault = facts.programs?.get(program) ?? '';
      if (fault === '') continue;
      const message = `the command-line client for array ${array.name} cannot run: ${fault}`;
      report('HA_CONF_ARRAY_PROGRAM', array.place, message);
    }
  }
}
