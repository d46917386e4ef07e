/** The commands that set the owner, the group and the mode of a folder. */

import type {Owner} from '../../config/declare/owner.ts';

export function ownerCommands(
  {user, group, mode}: Owner,
  path: string,
): readonly (readonly string[])[] {
  const owner = `${user ?? ''}${group === null ? '' : `:${group}`}`;
  return [
    ...(owner === '' ? [] : [['chown', owner, path]]),
    ...(mode === null ? [] : [['chmod', mode, path]]),
  ];
}
