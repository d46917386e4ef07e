/**
 * Starts child processes with `spawn` of Node.js. It works on all systems, but blocks the event
 * loop for one to three milliseconds, because it copies the memory tables of this process
 * (fork(2)).
 */

import {spawn, type ChildProcess} from 'node:child_process';
import type {Writable} from 'node:stream';
import {streamOutput} from './child-output.ts';
import type {Child, ChildOrder, Exit, StartChild} from './child.ts';

/** Starts a child. The process is created synchronously, before the promise resolves. */
export const forkChild: StartChild = (order) => {
  try {
    const child = fork(order, [order.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe']);
    // A child may end before it has read all of its input. This is no error.
    child.stdin?.on('error', () => {});
    child.stdin?.end(order.input);
    return Promise.resolve(childOf(child));
  } catch (error) {
    return Promise.reject(error);
  }
};

type Ends = readonly ('ignore' | 'pipe' | Writable)[];

export function fork({path, args, environment}: ChildOrder, ends: Ends): ChildProcess {
  return spawn(path, args, {
    shell: false,
    detached: true,
    cwd: '/',
    stdio: [...ends],
    env: {...environment},
  });
}

export function childOf(child: ChildProcess): Child {
  let seen: Exit | null = null;
  const exited = new Promise<Exit>((resolve) => {
    const settle = (exit: Exit): void => {
      seen ??= exit;
      resolve(seen);
    };
    child.once('exit', (code, signal) => settle({code, signal, error: null}));
    child.once('error', (error) => settle({code: null, signal: null, error}));
  });
  return {
    pid: child.pid,
    stdout: streamOutput(child.stdout),
    stderr: streamOutput(child.stderr),
    exited,
    exit: () => seen,
    unref: () => child.unref(),
  };
}
