/** Recognises the commands of an application that OpenSVC 2 and 3 both give to a shell. */

import type {IniEntry} from '../ini.ts';

const quotedOrEscaped = /\\.|'[^']*'|"(?:[^"\\]|\\.)*"/g;

/**
 * Returns the first operator between two commands, if the line means the same in both versions.
 * Null if it does not, or if there is no such operator. Version 2 only sees `&&`, `||` and `|`
 * between blanks, and `;` at the end of a word.
 */
export function shellOperator({raw, cut, isContinued}: IniEntry): string | null {
  // Some versions run the text after " ;", and others drop it. For a shell, the end of a line also
  // separates commands, but `raw` no longer shows where it was.
  if (cut !== undefined || isContinued === true) return null;
  const bare = raw.replaceAll(quotedOrEscaped, 'x');
  // OpenSVC reads a relative path as a path in one of its volumes.
  if (/["'\\]/.test(bare) || /^[^\s/=]+\//.test(bare)) return null;
  return /(?<=\s)(?:&&|\|\|?)(?=\s)|;(?=\s|$)/.exec(bare)?.[0] ?? null;
}
