/**
 * Converts command lines from imported configurations to commands for our configuration, which are
 * run without a shell.
 */

import {splitWords} from '../../config/read/words.ts';

/** Returns the command. If it needs a shell, `/bin/sh -c` is added. */
export function commandValue(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  // Only bash knows /dev/tcp. The default shell of Debian does not.
  const shell = line.includes('/dev/tcp/') ? '/bin/bash' : '/bin/sh';
  return splitWords(line).ok ? line : `${shell} -c ${quotedWord(line)}`;
}

/** Returns one command that runs all the given ones, one after the other. */
export function inTurn(commands: readonly string[]): string {
  const [first = '', ...more] = commands;
  return more.length === 0 ? commandValue(first) : commandValue(commands.join('; '));
}

/** Quotes a word for a command line if necessary. */
export function quotedWord(text: string): string {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text;
  return text.includes("'") ? `"${text.replaceAll(/["\\$`]/g, '\\$&')}"` : `'${text}'`;
}
