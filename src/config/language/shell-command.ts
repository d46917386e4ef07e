/** Recognises the commands of applications and tasks that OpenSVC 2 and 3 both give to a shell. */

import {quote, type Report} from '../findings.ts';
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

/**
 * Reports what a command loses in the values that it refers to (`sources`): the text after " ;",
 * or a line end that a shell would see. Returns false if the command is refused. That is only so if
 * it needs a shell of ours: version 0.1 accepted all other commands, so they get a warning.
 */
export function checkSources(
  command: IniEntry,
  sources: readonly IniEntry[],
  report: Report,
): boolean {
  const isJoined = shellOperator(command) !== null;
  const hasShell = isJoined || /\b(?:ba|da|k|z)?sh\s+-\w*c\b/.test(command.raw);
  const code = isJoined ? 'HA_CONF_SHELL' : 'HA_CONF_COMMENT';
  const faulty = sources.filter(
    ({cut = '', isContinued}) => /[^;\s]/.test(cut) || (hasShell && isContinued === true),
  );
  for (const source of faulty) {
    const start = `${command.key} in line ${command.line} uses ${source.key}`;
    if (source.cut === undefined) {
      const message = `${start}, whose lines would be joined into one command`;
      const hint = `Write ${source.key} in one line, with && between commands.`;
      report(code, source, message, hint);
    } else {
      const message = `${start}, but ${quote(source.cut)} counts as a comment and would not run`;
      const hint =
        'If it is a command, put both into a script. If it is a comment, begin it with #.';
      report(code, source, message, hint);
    }
  }
  return !isJoined || faulty.length === 0;
}
