/** Checks the files that hold the values for `secrets_environment` and `configs_environment`. */

import {
  fillCommand,
  objectPath,
  storedPath,
  type StoredValue,
} from '../../base/common/stored-values.ts';
import type {Report} from '../findings/findings.ts';
import type {HostFacts} from '../host-facts.ts';
import {storedOf, type ResourceConfig} from '../../drivers/types.ts';

/**
 * Returns the key under which `HostFacts.stored` holds the problem, if any, that was found for
 * `value`. `value` describes a file, or a pattern of files, from which a resource reads environment
 * variables.
 */
export const storedKey = (value: StoredValue): string =>
  `${value.reader} ${storedPath(value)}${value.naming === undefined ? '' : ` ${value.naming}`}`;

/**
 * Reports each missing or unusable file once. These are warnings and not errors, because the
 * configuration must stay valid for the daemon to be able to stop the service.
 */
export function checkStored(
  resources: readonly ResourceConfig[],
  {stored, writers}: HostFacts,
  report: Report,
): void {
  const told = new Set<string>();
  for (const resource of resources) {
    for (const value of storedOf(resource)) {
      const {rid, place} = resource;
      const path = storedPath(value);
      const fault = stored?.get(storedKey(value));
      // Skip a file that another user can change: it is already reported as an error.
      if (fault === undefined || told.has(path) || writers?.has(judgedPath(value)) === true)
        continue;
      told.add(path);
      if (fault.isMissing) {
        const command = fillCommand(value, value.path ?? objectPath(value));
        const hint = `Write the value into the file. On an OpenSVC node, run: ${command}`;
        report(
          'HA_CONF_VALUE_MISSING',
          place,
          `${rid} reads a variable from ${path}, but this file is missing`,
          hint,
        );
      } else report('HA_CONF_VALUE_UNFIT', place, `${rid} cannot use ${fault.text}`);
    }
  }
}

/**
 * Returns the path to check for write access by other users: the file that holds the stored value,
 * or the folder if the value is given as a wildcard pattern.
 */
export const judgedPath = (value: StoredValue): string =>
  value.name === null ? value.folder : storedPath(value);
