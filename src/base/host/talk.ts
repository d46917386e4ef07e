/**
 * Runs a program and exchanges data with it over its input and output. The program can also prompt
 * the user at the terminal, for example for an ssh password.
 */

import {spawn} from 'node:child_process';
import type {Readable, Writable} from 'node:stream';

export interface Talk {
  readonly input: Readable;
  readonly output: Writable;
  /** Closes the program's standard input, which should make the program exit. */
  end(): void;
  /** Ends the program at once. */
  cut(): void;
  /** Returns why the program could not be started. Null if the program has started. */
  fault(): string | null;
}

export function talk(words: readonly string[]): Talk {
  const [command = '', ...rest] = words;
  const child = spawn(command, rest, {shell: false, stdio: ['pipe', 'pipe', 'inherit']});
  let fault: string | null = null;
  child.on('error', (error) => {
    fault = error.message;
    // The program did not start. Its output is closed here, so that no reader waits for it.
    child.stdout.destroy();
  });
  return {
    input: child.stdout,
    output: child.stdin,
    end: () => child.stdin.end(),
    cut: () => void child.kill(),
    fault: () => fault,
  };
}
