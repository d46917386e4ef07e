/**
 * Reads the output of a child process. Most of these processes write little and end soon. Then one
 * read gets everything. A stream of Node.js would need much more CPU time. So a stream is only
 * created if the process runs for longer, or if another process still has its output open.
 */

import {closeSync} from 'node:fs';
import {Socket} from 'node:net';
import type {Readable} from 'node:stream';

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
 * The most that one call of `readNow` reads, bytes. This is the capacity of a pipe. Longer output
 * is better read through a stream.
 */
const readBytesMax = 64 * 1_024;

const scratch = Buffer.alloc(readBytesMax);

/**
 * read(2). Returns the number of bytes, 0 at the end, or -1 if there is no data yet or after an
 * error.
 */
export type ReadPipe = (fd: number, into: Buffer, bytesMax: number) => number;

/**
 * The output of a child through a pipe. `read` must call read(2) directly and return at once
 * (O_NONBLOCK). The read function of Node.js is not used, because it throws an error if there is no
 * data yet, which costs CPU time.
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
        // There is no data yet, or reading has failed. After a failure, the stream will report the
        // error.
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

/** An output that has a stream from the beginning. Null if there is no such output. */
export function streamOutput(stream: Readable | null): ChildOutput | null {
  if (stream === null) return null;
  return {
    isStream: true,
    readNow: () => 'open',
    stream: () => stream,
    close: () => void stream.destroy(),
  };
}
