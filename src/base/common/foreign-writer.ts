/** Describes a file that another user can change, and the command that fixes its permissions. */

import {shellWord} from './shell-word.ts';

export interface ForeignWriter {
  /**
   * The path that has the unsafe permissions: the file itself, a parent directory, or a symlink
   * that leads to the file.
   */
  readonly at: string;
  /** The problem, worded for an error message, such as `it is writable by everybody`. */
  readonly why: string;
  /**
   * The command that fixes the permissions, without the path. `remedyOf` appends the path from
   * `at`.
   */
  readonly command: string;
}

/** Describes the problem and its fix for a world-writable path. */
export function openToAll(at: string): ForeignWriter {
  return {at, why: 'it is writable by everybody', command: 'chmod go-w'};
}

/** Returns the error message about `path`, for `ha check`, a reload and the start of the daemon. */
export function writerMessage(path: string, {at, why}: ForeignWriter): string {
  const found = at === path ? why : `${at}: ${why}`;
  return `another user can change ${path}: ${found}`;
}

/** The command that solves the problem. */
export function remedyOf({command, at}: ForeignWriter): string {
  return `${command} ${shellWord(at)}`;
}

/** The path, the problem and the command in one line. */
export function writerSentence(writer: ForeignWriter): string {
  return `${writer.at}: ${writer.why}: ${remedyOf(writer)}`;
}
