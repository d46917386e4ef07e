/**
 * Reads one line from the terminal, and finds out who typed the command. Only a few commands load
 * this file.
 */

import {userInfo} from 'node:os';
import {createInterface} from 'node:readline';
import {system} from '../../base/os/system.ts';

export function askLine(question: string): Promise<string | null> {
  const lines = createInterface({input: process.stdin, output: process.stderr});
  return new Promise((resolve) => {
    lines.on('close', () => resolve(null));
    // `question` ignores a last line that has no newline, which a pipe may deliver.
    lines.on('line', resolve);
    lines.on('SIGINT', () => lines.close());
    lines.question(question, (answer) => {
      resolve(answer);
      lines.close();
    });
  });
}

/**
 * Returns who typed the command, for example `root@pts/1`. Under sudo, the user who called sudo is
 * added: `root@pts/1 (kim)`.
 */
export function actorName(env: Readonly<Record<string, string | undefined>>): string {
  const sudo = env['SUDO_USER'];
  const behind = sudo === undefined || sudo === '' ? '' : ` (${sudo})`;
  const tty = terminalName();
  return `${userName()}${tty === null ? '' : `@${tty}`}${behind}`.slice(0, 200);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // `userInfo` throws if the user id is not in the password file. Show the number instead.
    return `uid ${process.getuid?.() ?? 'unknown'}`;
  }
}

/** Returns for example `pts/1`, or null if there is no terminal or the system does not name it. */
function terminalName(): string | null {
  return process.stdin.isTTY ? system.machine.terminalName() : null;
}
