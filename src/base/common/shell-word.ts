/**
 * Quotes a word for a POSIX shell (section 2.2, Quoting). This is needed only for generated scripts
 * and for commands that the user is meant to copy, because ha runs commands without a shell.
 */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : singleQuoted(text);
}

/** A whole command, quoted for a shell. */
export function commandLine(argv: readonly string[]): string {
  return argv.map(shellWord).join(' ');
}

/** Quotes a word for a shell, even if it needs no quotes. */
export function singleQuoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
