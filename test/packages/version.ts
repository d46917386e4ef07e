/** The version of this tree, which is part of the names of the packages. */

import {readFileSync} from 'node:fs';

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
export const {version} = JSON.parse(manifest) as {version: string};

/** Returns the version that comes `count` patch releases after this one. */
export const laterVersion = (count: number): string =>
  version.replace(/\d+$/, (patch) => String(Number(patch) + count));
