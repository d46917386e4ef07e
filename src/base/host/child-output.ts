/**
 * Reads the output of a child process with little CPU time. Most children write little and exit
 * quickly, so a single read gets all their output. A Node.js stream costs much more. It is created
 * only if the child runs for longer, or if another process keeps the child's output pipe open.
 */

import {closeSync} from 'node:fs';
import {Socket} from 'node:net';
import type {Readable} from 'node:stream';
import type {ReadPipe} from '../os/parts/spawn.ts';

export interface ChildOutput {
  /**
   * True if the output is already being read through a stream. The caller must then attach its
   * listeners at once, or data is lost.
   */
  readonly isStream: boolean;
  /**
   * Reads the available data without waiting. Returns `ended` if no process has the other end open
   * any more. Do not call this after `stream`.
   */
  readNow(take: (chunk: Buffer) => void): 'ended' | 'open';
  /** Converts the output to a stream, which delivers all further data. */
  stream(): Readable;
  /** Closes the output. If there is a stream, destroy the stream instead. */
  close(): void;
}

/**
 * Maximum number of bytes that one call of `readNow` reads: the capacity of a pipe. Longer output
 * is better read through a stream.
 */
const readBytesMax = 64 * 1_024;

const scratch = Buffer.alloc(readBytesMax);

/**
 * Reads a child's output from the non-blocking pipe `fd`. `read` must be a direct call of read(2).
 * The read function of Node.js is avoided, because it throws an expensive exception whenever the
 * pipe is empty.
 */
export function pipeOutput(fd: number, read: ReadPipe): ChildOutput {
  let isOpen = true;
  const close = (): void => {
    if (isOpen) closeSync(fd);
    isOpen = false;
  };
  return {
    isStream: false,
    readNow(take) {
      for (let readBytes = 0; readBytes < readBytesMax;) {
        const count = read(fd, scratch, scratch.length);
        // The pipe is empty, or the read has failed. There is no need to tell these cases apart:
        // the stream that the caller creates later will report a failure.
        if (count < 0) return 'open';
        if (count === 0) {
          close();
          return 'ended';
        }
        readBytes += count;
        take(Buffer.from(scratch.subarray(0, count)));
      }
      return 'open';
    },
    stream() {
      isOpen = false;
      return new Socket({fd, readable: true, writable: false});
    },
    close,
  };
}

/** Wraps an existing stream as a `ChildOutput`. Returns null if `stream` is null. */
export function streamOutput(stream: Readable | null): ChildOutput | null {
  if (stream === null) return null;
  return {
    isStream: true,
    readNow: () => 'open',
    stream: () => stream,
    close: () => void stream.destroy(),
  };
}
