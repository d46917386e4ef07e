/**
 * Captures stdout or stderr of a child process. If the output is long, only its beginning and its
 * end are kept. Also handles a background process that keeps the pipe open after the child has
 * exited.
 */

import type {Readable} from 'node:stream';
import type {ChildOutput} from './child-output.ts';
import {drainForever} from './leftover-output.ts';
import {keepOutput, type OutputBuffer} from './output.ts';
import {spawnsSettled} from './spawn-lanes.ts';
import {nextTurn} from './spawn-turn.ts';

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
