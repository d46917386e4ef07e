/**
 * Starts children with posix_spawn, behind the same interface as children that Node.js starts.
 * SIGCHLD arrives for both kinds of children. This module reaps only those that it has started, and
 * leaves the others to Node.js.
 */

import {constants} from 'node:os';
import {isMainThread} from 'node:worker_threads';
import {pipeOutput} from './child-output.ts';
import type {Child, Exit, StartChild} from './child.ts';
import type {LibcSpawn} from '../os/parts/spawn.ts';
import {spawnTurn} from './spawn-turn.ts';
import {system} from '../os/system.ts';

let loaded: Promise<StartChild | null> | null = null;

/**
 * Returns the function that starts child processes with posix_spawn, or null if posix_spawn is not
 * available. Also returns null in a worker thread, because only the main thread receives the
 * SIGCHLD that reports a child's exit.
 */
export function spawnChildIfAny(): Promise<StartChild | null> {
  loaded ??= isMainThread
    ? system.processes
        .loadSpawn(spawnTurn)
        .then((libc) => (libc === null ? null : makeSpawnChild(libc)))
    : Promise.resolve(null);
  return loaded;
}

function makeSpawnChild(libc: LibcSpawn): StartChild {
  const running = new Map<number, (exit: Exit) => void>();
  const reap = (pid: number, settle: (exit: Exit) => void): void => {
    const status = libc.wait(pid);
    if (status === null) return;
    running.delete(pid);
    settle(exitOf(status));
  };
  // Signals are coalesced, so one SIGCHLD may stand for several exited children.
  process.on('SIGCHLD', () => {
    for (;;) {
      const pid = libc.ended();
      if (pid === null) return;
      const settle = running.get(pid);
      if (settle === undefined) break;
      reap(pid, settle);
    }
    // The kernel has reported an exited child that is not in `running`, for example one that
    // Node.js started. We must not reap that child. But until it is reaped, `libc.ended` keeps
    // returning it and hides our own exited children. So poll each of our children by pid instead.
    for (const [pid, settle] of running) reap(pid, settle);
  });
  return async ({path, args, environment}): Promise<Child> => {
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    refuseNul([path, ...args, ...variables]);
    const {pid, stdoutFd, stderrFd} = await libc.spawn(path, [path, ...args], variables);
    let seen: Exit | null = null;
    const exited = new Promise<Exit>((resolve) => {
      const settle = (exit: Exit): void => {
        seen = exit;
        resolve(exit);
      };
      running.set(pid, settle);
      // Check once now, because the child's SIGCHLD may have arrived before it was added to
      // `running`.
      reap(pid, settle);
    });
    return {
      pid,
      stdout: pipeOutput(stdoutFd, libc.read),
      stderr: pipeOutput(stderrFd, libc.read),
      exited,
      exit: () => seen,
      // Nothing to do. Node.js does not know this child, so the child does not keep the event loop
      // alive. The child's output pipes can keep the loop alive, but the caller closes them.
      unref: () => {},
    };
  };
}

/** Throws if a string contains a NUL byte, because C would truncate the string there. */
function refuseNul(texts: readonly string[]): void {
  if (!texts.some((text) => text.includes('\0'))) return;
  throw Object.assign(new Error('a NUL byte in an argument'), {code: 'ERR_INVALID_ARG_VALUE'});
}

/**
 * Decodes a wait(2) status. The lower seven bits are the signal. If they are 0, the next eight bits
 * are the exit code.
 */
function exitOf(status: number): Exit {
  if (status === -1) return {code: null, signal: null, error: null};
  const number = status & 0x7f;
  if (number === 0) return {code: (status >> 8) & 0xff, signal: null, error: null};
  const known = Object.entries(constants.signals).find(([, value]) => value === number);
  // Node.js has no names for real-time signals.
  const signal = (known?.[0] ?? `SIGRT${number}`) as NodeJS.Signals;
  return {code: null, signal, error: null};
}
