/** Where OpenSVC and OpenHA keep their files. */

import {readdirSync} from 'node:fs';

export const opensvcPlaces = ['/etc/opensvc', '/opt/opensvc/etc'];
export const openhaPlaces = ['/usr/local/cluster/conf', '/etc/openha'];

/** Returns the command that imports the files of OpenHA or OpenSVC. Null if there are none. */
export function importCommand(): string | null {
  const has = (places: readonly string[], pattern: RegExp): boolean =>
    places.some((place) => namesIn(place).some((name) => pattern.test(name)));
  if (has(openhaPlaces, /^nodes$/)) return 'ha import openha';
  return has(opensvcPlaces, /\.(?:conf|env)$/) ? 'ha import opensvc' : null;
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
