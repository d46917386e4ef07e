/** Checks the files with the values for `secrets_environment` and `configs_environment`. */

import {fillCommand, objectPath, storedPath, type StoredValue} from '../kernel/stored-values.ts';
import type {Report} from './findings.ts';
import type {HostFacts} from './host-facts.ts';
import {storedOf, type ResourceConfig} from './resources/table.ts';

/** Values with the same key have the same fault. */
export const storedKey = (value: StoredValue): string =>
  `${value.reader} ${storedPath(value)}${value.naming === undefined ? '' : ` ${value.naming}`}`;

/** Reports each file once. These are warnings, so that the daemon can still stop the service. */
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
      // If another user can change the file, an error already says so.
      if (fault === undefined || told.has(path) || writers?.has(judgedPath(value)) === true)
        continue;
      told.add(path);
      if (fault.isMissing) {
        const command = fillCommand(value, value.path ?? objectPath(value));
        const hint = `Write the value into the file. On a node of OpenSVC, type: ${command}`;
        report(
          'HA_CONF_VALUE_MISSING',
          place,
          `${rid} reads a variable from ${path}, but this file is missing`,
          hint,
        );
      } else report('HA_CONF_VALUE_UNFIT', place, `${rid} can not use ${fault.text}`);
    }
  }
}

/** The file, or the folder if a pattern selects the files. */
export const judgedPath = (value: StoredValue): string =>
  value.name === null ? value.folder : storedPath(value);
