/**
 * Protects programs that a script has started in the background from SIGPIPE. Such a program
 * inherits the script's stdout and stderr, which are pipes to the daemon. If the daemon closed the
 * pipes, the program's next write would kill it. So each pipe is handed to a detached `cat`
 * process, which discards the output until the program exits, and which survives a restart of the
 * daemon.
 */

import {spawn} from 'node:child_process';
import type {Readable} from 'node:stream';
import {servicesMax} from '../common/limits.ts';
import {spawnTurn} from './spawn-turn.ts';

/**
 * Maximum number of `cat` processes: one for stdout and one for stderr of each possible service.
 */
const drainersMax = 2 * servicesMax;

let drainerCount = 0;

/**
 * Keeps reading and discarding the output in `stream`, because a background process may still write
 * to it. The caller must not use the stream afterwards.
 */
export function drainForever(stream: Readable): void {
  if (drainerCount >= drainersMax) {
    discard(stream);
    return;
  }
  stream.pause();
  drainerCount += 1;
  // The promise can be ignored safely: `startDrainer` handles every failure with `discard`.
  void spawnTurn().then(() => startDrainer(stream));
}

function startDrainer(stream: Readable): void {
  const release = (): void => {
    drainerCount -= 1;
  };
  try {
    const drainer = spawn('/bin/cat', [], {
      stdio: [stream, 'ignore', 'ignore'],
      detached: true,
      cwd: '/',
      env: {},
    });
    drainer.once('spawn', () => stream.destroy());
    drainer.once('exit', release);
    drainer.once('error', () => {
      release();
      discard(stream);
    });
    drainer.unref();
  } catch {
    // `cat` could not be started. Read the pipe in this process instead. That protects the
    // background program from SIGPIPE, at least until the daemon exits.
    release();
    discard(stream);
  }
}

/** Reads the stream and discards the data, without keeping the event loop alive. */
function discard(stream: Readable): void {
  stream.removeAllListeners('data');
  stream.resume();
  (stream as Readable & {unref?: () => void}).unref?.();
}
