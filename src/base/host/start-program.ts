/**
 * Starts a program that continues to run independently, in its own process group and with its
 * output in a file. Do not use this for actions of services, which need a time limit: use `run`.
 */

import {spawn} from 'node:child_process';
import {open} from 'node:fs/promises';
import type {Writable} from 'node:stream';
import {err, ok, type Result} from '../common/result.ts';

export interface ProgramOptions {
  readonly argv: readonly string[];
  /** The whole environment of the program. */
  readonly environment: Readonly<Record<string, string>>;
  /** The file to which the output is appended. */
  readonly outputFile: string;
  /**
   * Lets the caller record the pid before the program runs. The process already exists, but is held
   * back until this callback returns null. If the callback returns an error message, or if the
   * daemon exits first, the program never runs.
   */
  readonly admit?: (pid: number) => Promise<string | null>;
}

/**
 * A shell wrapper that holds the program back until the daemon has recorded the pid. The shell
 * execs the program after reading a line from file descriptor 3. It exits instead if the pipe is
 * closed without a line, which means that `admit` has refused the start or the daemon has exited.
 */
const gate = ['/bin/sh', '-c', 'read -r word <&3 && exec "$@" 3<&-', 'sh'];

export interface Program {
  /** The pid of the process. Its process group has the same number. */
  readonly pid: number;
  /** Resolves when the process exits, with a text such as `exit code 0` or `signal SIGKILL`. */
  readonly ended: Promise<string>;
}

/** Fails with `HA_SPAWN` if the program can not be started. */
export async function startProgram(options: ProgramOptions): Promise<Result<Program>> {
  const {admit, argv} = options;
  const [command = '', ...rest] = admit === undefined ? argv : [...gate, ...argv];
  const output = await open(options.outputFile, 'a', 0o600);
  try {
    const child = spawn(command, rest, {
      shell: false,
      detached: true,
      cwd: '/',
      stdio: ['ignore', output.fd, output.fd, admit === undefined ? 'ignore' : 'pipe'],
      env: options.environment,
    });
    const ended = new Promise<string>((resolve) => {
      child.once('exit', (code, signal) =>
        resolve(signal === null ? `exit code ${code}` : `signal ${signal}`),
      );
      child.once('error', (error) => resolve(error.message));
    });
    if (child.pid === undefined) {
      return err({code: 'HA_SPAWN', message: `${command} cannot be started: ${await ended}`});
    }
    const refusal = (await admit?.(child.pid)) ?? null;
    const input = child.stdio[3] as Writable | null;
    input?.on('error', () => undefined); // A killed process closes the pipe. `ended` reports this.
    input?.end(refusal === null ? '\n' : '');
    if (refusal === null) return ok({pid: child.pid, ended});
    await ended;
    return err({code: 'HA_SPAWN', message: refusal});
  } finally {
    await output.close();
  }
}
