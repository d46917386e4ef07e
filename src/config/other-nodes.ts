/**
 * Warns of errors that only other nodes find in a service file, because a key has another value
 * there. Without this the operator would learn of them when that node refuses its configuration,
 * and a node of the disaster site may do so unnoticed.
 */

import {configCodes} from './codes.ts';
import type {Report} from './findings.ts';
import type {Place} from './place.ts';

export interface OtherNodes {
  /** Use this to read the file for the own node, before all others. It passes every finding on. */
  readonly own: Report;
  /** Use this to read the file for another node. It passes on only errors, as warnings. */
  readonly on: (node: string) => Report;
}

export function watchOtherNodes(report: Report): OtherNodes {
  /** Errors that were reported already. One node is enough to show each of them. */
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
      report('HA_CONF_OTHER_NODE', place, `${node} refuses this file: ${message}`, hint ?? remedy);
    },
  };
}
