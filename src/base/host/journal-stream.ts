/** The journal of systemd takes the priority of a line from a prefix (sd-daemon(3)). */

import {fstatSync} from 'node:fs';

const priorities = {error: 3, warn: 4, info: 6, debug: 7} as const;

/**
 * True if the file descriptor leads to the journal. The variable alone does not show that, because
 * a program whose output goes elsewhere inherits it too.
 */
export function isJournal(fd: number, stream = process.env['JOURNAL_STREAM']): boolean {
  if (stream === undefined) return false;
  const {dev, ino} = fstatSync(fd, {bigint: true});
  return stream === `${dev}:${ino}`;
}

/** Each line is an entry of its own, so each gets the prefix. */
export function withPriority(level: keyof typeof priorities, text: string): string {
  return text.replaceAll(/[^\n]+/g, `<${priorities[level]}>$&`);
}

/** For what is written to the standard error output in place of the log. */
export function asComplaint(text: string): string {
  if (!isJournal(2)) return text;
  return withPriority(/^[\w ]+: warning: /.test(text) ? 'warn' : 'error', text);
}
