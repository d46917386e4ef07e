/** Finds a key of OpenSVC that has no effect here, or that is not supported. */

import {familyOfSection} from './aliases.ts';
import {leftKeys, unsupportedKeys, type LeftKeys} from './generations.ts';

const byName = (rows: readonly LeftKeys[]): ReadonlyMap<string, LeftKeys> =>
  new Map(rows.flatMap((row) => row.keys.map((key) => [`${row.family} ${key}`, row] as const)));

const left = byName(leftKeys);
const unsupported = byName(unsupportedKeys);

/**
 * Looks up an OpenSVC key that has no effect in ha, and returns the entry that explains why. Null
 * if the key has an effect, or is not known.
 */
export function leftKey(key: string, section: string): LeftKeys | null {
  return left.get(`${familyOfSection(section)} ${key}`) ?? null;
}

/**
 * Returns why a key is not supported, and what to write instead. Null if the key is supported, or
 * is not known.
 */
export function unsupportedKey(key: string, section: string): LeftKeys | null {
  return unsupported.get(`${familyOfSection(section)} ${key}`) ?? null;
}
