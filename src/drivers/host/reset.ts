/**
 * Resets this machine at once. It stops nothing and flushes nothing: another node may be writing.
 */

import {spawn} from 'node:child_process';
import {readFileSync, readlinkSync, writeFileSync} from 'node:fs';
import {fixedPath} from './fixed-path.ts';
import {asOrdinary} from './urgency.ts';

/** The process namespace of the machine itself has this number (linux/proc_ns.h). */
const firstNamespace = 'pid:[4026531836]';
/** The bit of CAP_SYS_BOOT (linux/capability.h). */
const bootCapability = 22n;
/** RB_AUTOBOOT of reboot(2). */
export const autoboot = 0x01234567;
/** A command is killed after this time, and a reset that has not happened by then has failed. */
const commandMsMax = 3_000;

/** Why this process can not reset the machine, or null if it can. */
export function resetFault(): string | null {
  if (process.getuid?.() !== 0) return 'the daemon does not run as root';
  if (process.platform !== 'linux') return null;
  const bits = /^CapEff:\s*(\w+)$/m.exec(readOr(() => readFileSync('/proc/self/status', 'utf8')));
  const mayBoot = bits !== null && ((BigInt(`0x${bits[1]}`) >> bootCapability) & 1n) === 1n;
  return mayBoot ? null : 'the daemon lacks the capability CAP_SYS_BOOT';
}

/** Tries each way in turn. Resolves only if all have failed, with their faults. */
export async function resetMachine(): Promise<string> {
  const faults: string[] = [];
  for (const way of process.platform === 'linux' ? [bySysrq, byCall, byCommand] : [byCommand]) {
    try {
      await way();
    } catch (error) {
      faults.push(error instanceof Error ? error.message : String(error));
    }
  }
  return faults.join('; ');
}

/** In a container this would reset the host. There reboot(2) ends just the container. */
async function bySysrq(): Promise<void> {
  if (readOr(() => readlinkSync('/proc/self/ns/pid')) !== firstNamespace) return;
  writeFileSync('/proc/sysrq-trigger', 'b', {flag: 'r+'});
}

async function byCall(): Promise<void> {
  const koffi = await import('koffi');
  koffi.load(null).func('int reboot(int)')(autoboot);
  throw new Error(`reboot(2) has failed with error ${koffi.errno()}`);
}

async function byCommand(): Promise<void> {
  const argv = process.platform === 'linux' ? ['reboot', '-f', '-f'] : ['reboot', '-n', '-q'];
  const fault = await new Promise<string | null>((done) => launch(argv, done));
  if (fault === null) await new Promise((done) => setTimeout(done, commandMsMax));
  throw new Error(fault ?? `${argv.join(' ')} had no effect`);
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

function readOr(read: () => string): string {
  try {
    return read();
  } catch {
    return ''; // There is no /proc.
  }
}
