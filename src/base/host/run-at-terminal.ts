/**
 * Runs a program for the user at the terminal, such as an editor. The program gets the caller's
 * terminal, environment and directory, and has no time limit.
 */

import {spawn} from 'node:child_process';

/** Runs the program. Returns null if it exits with code 0, otherwise an error message. */
export function runAtTerminal(words: readonly string[]): Promise<string | null> {
  const [command = '', ...rest] = words;
  return new Promise((resolve) => {
    const child = spawn(command, rest, {shell: false, stdio: 'inherit'});
    child.once('error', (error) => resolve(error.message));
    child.once('exit', (code, signal) => {
      const how = signal === null ? `exit code ${code}` : `signal ${signal}`;
      resolve(code === 0 ? null : `${command} ended with ${how}`);
    });
  });
}
