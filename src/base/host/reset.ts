/**
 * Resets this machine at once. It stops nothing and flushes nothing: another node may be writing.
 */

import {spawn} from 'node:child_process';
import {messageOf} from '../common/result.ts';
import type {Reset} from '../os/parts/machine.ts';
import {system} from '../os/system.ts';
import {fixedPath} from './fixed-path.ts';
import {asOrdinary} from '../os/niceness.ts';

/** A short command is killed after this time. A reset that has not happened by then has failed. */
const commandMsMax = 3_000;

/** Why this process can not reset the machine, or null if it can. */
export async function resetFault(): Promise<string | null> {
  if (process.getuid?.() !== 0) return 'the daemon does not run as root';
  const {reset} = system.machine;
  return reset.fault() ?? (await reset.denial?.()) ?? null;
}

/** Tries each way in turn. Resolves only if all have failed, with their faults. */
export async function resetMachine(reset = system.machine.reset): Promise<string> {
  const faults: string[] = [];
  for (const way of [() => reset.byKernel(), () => resetByCommand(reset)]) {
    try {
      await way();
    } catch (error) {
      faults.push(messageOf(error));
    }
  }
  return faults.join('; ');
}

/** Rejects if the machine still runs. The command is never killed, and outlives this process. */
export function resetByCommand({command}: Pick<Reset, 'command'>): Promise<never> {
  const [program = '', ...words] = command;
  const options = {stdio: 'ignore', cwd: '/', env: {PATH: fixedPath}, detached: true} as const;
  return new Promise((_, reject) => {
    const fail = (why: string): void => reject(new Error(`${command.join(' ')} ${why}`));
    setTimeout(() => fail('had no effect'), commandMsMax);
    asOrdinary(() => spawn(program, words, options))
      .on('error', reject)
      .on('exit', (code, signal) => {
        if (code !== 0) fail(`ended with ${signal ?? `exit code ${code}`}`);
      })
      .unref();
  });
}

/** Starts a short command. `done` gets null if it exits with 0, and otherwise what went wrong. */
export function launch(argv: readonly string[], done: (fault: string | null) => void): void {
  const [program = '', ...words] = argv;
  const limit = {timeout: commandMsMax, killSignal: 'SIGKILL'} as const;
  asOrdinary(() =>
    spawn(program, words, {stdio: 'ignore', cwd: '/', env: {PATH: fixedPath}, ...limit}),
  )
    .on('error', (error) => done(error.message))
    .on('exit', (code, signal) => {
      done(code === 0 ? null : `${argv.join(' ')} ended with ${signal ?? `exit code ${code}`}`);
    });
}
