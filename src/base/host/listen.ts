/**
 * Captures stdout or stderr of a child process. If the output is long, only its beginning and its
 * end are kept. Also handles a background process that keeps the pipe open after the child has
 * exited.
 */

import {spawn} from 'node:child_process';
import type {Readable} from 'node:stream';
import type {ChildOutput} from './child-output.ts';
import {keepOutput, type OutputBuffer} from './output.ts';
import {spawnsSettled} from './spawn-lanes.ts';
import {nextTurn, spawnTurn} from './spawn-turn.ts';
import {servicesMax} from '../common/limits.ts';

/**
 * Maximum number of `cat` processes: one for stdout and one for stderr of each possible service.
 */
const drainersMax = 2 * servicesMax;

let drainerCount = 0;

/**
 * Protects programs that a script has started in the background from SIGPIPE. Such a program
 * inherits the script's stdout and stderr, which are pipes to the daemon. If the daemon closed the
 * pipes, the program's next write would kill it. So each pipe is handed to a detached `cat`
 * process, which discards the output until the program exits, and which survives a restart of the
 * daemon. The caller must not use the stream afterwards.
 */
function drainForever(stream: Readable): void {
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

export interface Listened {
  readonly buffer: OutputBuffer;
  /** From now on, reads the output as soon as it arrives. */
  attach(): void;
  /** Reads the rest of the output. Call this when the child has ended. */
  finish(): void;
  /**
   * True if all of the child's output has been read. If the output is read through a stream, this
   * becomes true only when the stream has ended.
   */
  isRead(): boolean;
  /** Closes our end of the output. */
  drop(): void;
  /**
   * Call this when the output is not needed any more. If another process still writes to the
   * output, a `cat` process reads it from now on. Without a reader, SIGPIPE would kill the writing
   * process.
   */
  release(): void;
}

export function listen(output: ChildOutput | null, bytesMax: number): Listened {
  const buffer = keepOutput(bytesMax);
  let stream: Readable | null = null;
  let isClosed = output === null;
  let isFinished = false;
  const close = (): void => {
    isClosed = true;
  };
  const attach = (): void => {
    if (output === null || stream !== null || isClosed) return;
    stream = output.stream();
    stream.on('data', (chunk: Buffer) => buffer.push(chunk));
    stream.once('end', close);
    // Treat a pipe error as the end of the output. Whether the run has succeeded depends only on
    // the child's exit status.
    stream.on('error', close);
  };
  const readNow = (): void => {
    if (output === null || stream !== null || isClosed) return;
    if (output.readNow((chunk) => buffer.push(chunk)) === 'ended') close();
  };
  const handOn = async (): Promise<void> => {
    // If a background process still has the pipe open, hand the pipe to `drainForever`. But the
    // pipe can also look open for a moment without such a process, so first wait for two things:
    // - The end of the spawns in progress, because each new child inherits the pipe briefly.
    // - Two turns of the event loop, which a stream needs to notice the end of file.
    await spawnsSettled();
    await nextTurn().then(nextTurn);
    readNow();
    attach();
    if (stream === null) return;
    if (isClosed) stream.destroy();
    else drainForever(stream);
  };
  if (output?.isStream === true) attach();
  return {
    buffer,
    attach,
    finish() {
      readNow();
      isFinished = true;
    },
    isRead: () => isClosed || (isFinished && stream === null),
    drop() {
      if (stream !== null) stream.destroy();
      else if (!isClosed) output?.close();
      close();
    },
    release() {
      if (!isClosed) void handOn();
      else stream?.destroy();
    },
  };
}
