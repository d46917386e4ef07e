/** Checks lists of nodes for duplicates and unknown names. */

import type {Report} from '../findings/findings.ts';
import {nearest} from './nearest.ts';
import type {Place} from '../findings/place.ts';

export interface NamedPlace extends Place {
  readonly name: string;
}

/**
 * Reports names that occur twice, and names that are not in `known`. Returns each valid name once.
 * If `known` is empty, all names are allowed.
 */
export function checkMembers(
  listed: readonly NamedPlace[],
  known: readonly string[],
  report: Report,
): readonly string[] {
  const members = new Set<string>();
  for (const entry of listed) {
    if (members.has(entry.name)) {
      const message = `the node ${entry.name} is listed twice`;
      report('HA_CONF_DUPLICATE_NODE', entry, message);
    } else if (known.length > 0 && !known.includes(entry.name)) {
      reportStranger(entry, known, report);
    } else members.add(entry.name);
  }
  return [...members];
}

function reportStranger(entry: NamedPlace, known: readonly string[], report: Report): void {
  const near = nearest(entry.name, known);
  const hint = near === null ? `The nodes are: ${known.join(' ')}.` : `Did you mean "${near}"?`;
  const message = `${entry.name} is not a node of the cluster`;
  report('HA_CONF_UNKNOWN_NODE', entry, message, hint);
}
