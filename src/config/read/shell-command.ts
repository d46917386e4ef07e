/**
 * Decides whether the command of an application or task needs a shell. A command gets a shell only
 * if OpenSVC 2 and OpenSVC 3 would both give it one.
 */

import {quote, type Report} from '../findings/findings.ts';
import type {IniEntry} from './ini.ts';

const quotedOrEscaped = /\\.|'[^']*'|"(?:[^"\\]|\\.)*"/g;

/**
 * Returns the first shell operator that joins two commands. Only the forms that both OpenSVC 2 and
 * 3 know count as operators: `&&`, `||` and `|` with blanks on both sides, and `;` at the end of a
 * word. Returns null if there is no operator, or if the two versions would interpret the line
 * differently.
 */
export function shellOperator({raw, cut, isContinued}: IniEntry): string | null {
  // Give up in two ambiguous cases. If the line has " ;" (`cut`), some versions of OpenSVC run the
  // text after it, and others treat it as a comment. If the value has several lines, a shell would
  // run each as a command, but `raw` has them joined into one line.
  if (cut !== undefined || isContinued === true) return null;
  const bare = raw.replaceAll(quotedOrEscaped, 'x');
  // OpenSVC reads a relative path as a path in one of its volumes.
  if (/["'\\]/.test(bare) || /^[^\s/=]+\//.test(bare)) return null;
  return /(?<=\s)(?:&&|\|\|?)(?=\s)|;(?=\s|$)/.exec(bare)?.[0] ?? null;
}

/**
 * A command can include the values of other keys (`sources`) through references. This reports each
 * such value that would not reach the command as written:
 * - The text after " ;" was dropped as a comment.
 * - Its lines were joined, although a shell would have run them as separate commands.
 *
 * If the command has a shell operator such as `&&`, this is an error and the result is false. Other
 * commands only get a warning, because ha 0.1 accepted them.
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
      const message = `${start}, which has several lines. They would be joined into one command`;
      const hint = `Write ${source.key} in one line, with && between commands.`;
      report(code, source, message, hint);
    } else {
      const message = `${start}, but ${quote(source.cut)} counts as a comment and would not run`;
      const hint =
        'If the text after ";" is a second command, put both commands into a script, ' +
        'and call that script here. If the text is meant as a comment, use "#" instead of ";".';
      report(code, source, message, hint);
    }
  }
  return !isJoined || faulty.length === 0;
}
