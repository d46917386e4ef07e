/** The owner and mode to set on a folder when its resource starts: `user`, `group` and `perm`. */

import {quote, type Report} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {Place} from '../../../config/findings/place.ts';
import type {ReadOptions} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface Owner {
  readonly user: string | null;
  readonly group: string | null;
  /** The permissions to set, in octal digits. Null to leave them unchanged. */
  readonly mode: string | null;
}

export const ownerKeys = {
  user: {type: 'name', fallback: '-', scoped: true},
  group: {type: 'name', fallback: '-', scoped: true},
  perm: {type: 'word', fallback: '-', scoped: true},
} as const satisfies KeyTable;

/** Reads the owner and mode from a section. Returns null if an error was reported. */
export function readOwner(
  values: Values<typeof ownerKeys>,
  {report}: Pick<ReadOptions, 'report'>,
): Owner | null {
  const mode = values.get('perm');
  if (!isMode({key: 'perm', mode, place: values.placeOf('perm')}, report)) return null;
  return {user: values.get('user'), group: values.get('group'), mode};
}

/** True if the key is unset or holds a valid file mode. Otherwise an error is reported. */
export function isMode(
  {key, mode, place}: {readonly key: string; readonly mode: string | null; readonly place: Place},
  report: Report,
): boolean {
  if (mode === null || /^[0-7]{3,4}$/.test(mode)) return true;
  const message = `"${key}" must be three or four octal digits, but is ${quote(mode)}`;
  report('HA_CONF_BAD_VALUE', place, message, `Write ${key} = 750.`);
  return false;
}

export function ownerPrograms({user, group, mode}: Owner): readonly string[] {
  return [...((user ?? group) === null ? [] : ['chown']), ...(mode === null ? [] : ['chmod'])];
}
