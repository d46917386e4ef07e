/**
 * Warns of errors in a service file that occur only with another node's per-node values. Otherwise
 * the operator would not learn of them until that node refuses its configuration. At a disaster
 * site, that could go unnoticed.
 */

import {configCodes} from '../findings/codes.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';

export interface OtherNodes {
  /**
   * The `Report` to use while reading the file for this node. It passes all findings on unchanged,
   * and remembers them. Read the file for this node first, so that `on` can skip the errors that
   * were already reported here.
   */
  readonly own: Report;
  /** Reports another node's errors as warnings, and drops its other findings. */
  readonly on: (node: string) => Report;
}

export function watchOtherNodes(report: Report): OtherNodes {
  /** The errors reported so far. An error that occurs on several nodes is reported only once. */
  const told = new Set<string>();
  const keyOf = (code: string, {file, line}: Place): string => `${code} ${file}:${line}`;
  return {
    own(code, place, message, hint) {
      told.add(keyOf(code, place));
      report(code, place, message, hint);
    },
    on: (node) => (code, place, message, hint) => {
      const {severity, remedy} = configCodes[code];
      if (severity !== 'error' || told.has(keyOf(code, place))) return;
      told.add(keyOf(code, place));
      report(
        'HA_CONF_OTHER_NODE',
        place,
        `${node} would refuse this file: ${message}`,
        hint ?? remedy,
      );
    },
  };
}
