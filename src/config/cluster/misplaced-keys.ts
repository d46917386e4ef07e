/** A line at the end of cluster.conf lands in its last section, and not in `[cluster]`. */

import {silent, type Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import {clusterKeys} from '../options/cluster-keys.ts';
import type {IniEntry} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {checkValue} from '../read/value.ts';

const keys: KeyTable = clusterKeys;
const isEntry = (place: Place): place is IniEntry => 'key' in place && 'raw' in place;

/** If a section of `file` refuses a line that `[cluster]` would accept, the hint says so. */
export function namingTheSection(file: string, report: Report): Report {
  return (code, place, message, hint) => {
    const isMisplaced =
      (code === 'HA_CONF_UNKNOWN_KEY' || code === 'HA_CONF_BAD_VALUE') &&
      place.file === file &&
      isEntry(place) &&
      // In a section of its own, such a word is seldom meant for the cluster.
      !['name', 'nodes'].includes(place.key) &&
      Object.hasOwn(keys, place.key) &&
      checkValue(place, keys[place.key]!, silent) !== null;
    report(code, place, message, isMisplaced ? 'Move this line to the section [cluster].' : hint);
  };
}
