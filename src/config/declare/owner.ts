/** The owner and mode to set on a folder when its resource starts: `user`, `group` and `perm`. */

import type {Fault} from '../read/key-spec.ts';
import {mustBe} from './kind.ts';
import {key} from '../read/key.ts';
import type {Settings} from '../read/settings.ts';

export const ownerKeys = {
  user: key.name('The owner that a start sets on the directory.', {scoped: true}),
  group: key.name('The group that a start sets on the directory.', {scoped: true}),
  perm: key.word('The mode that a start sets on the directory, as three or four octal digits.', {
    scoped: true,
    field: 'mode',
  }),
};

/** Null leaves that part unchanged. */
export type Owner = Settings<typeof ownerKeys>;

/** True if the key is unset or holds a valid file mode. Otherwise an error is reported. */
export function isMode<Name extends string>(
  name: Name,
  mode: string | null,
  refuse: (name: Name, fault: Fault) => null,
): boolean {
  if (mode === null || /^[0-7]{3,4}$/.test(mode)) return true;
  refuse(name, {...mustBe(name, 'three or four octal digits', mode), hint: `Write ${name} = 750.`});
  return false;
}

export function ownerPrograms({user, group, mode}: Owner): readonly string[] {
  return [...((user ?? group) === null ? [] : ['chown']), ...(mode === null ? [] : ['chmod'])];
}
