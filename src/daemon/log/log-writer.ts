/**
 * Writes the log without ever blocking.
 *
 * A blocking write would freeze the daemon whenever journald hangs or a terminal is paused with
 * Ctrl-S, and the peers would then consider this node dead. So pipes and sockets are written in
 * non-blocking mode, and files and terminals are written by a separate thread.
 *
 * While the output is stuck, lines are buffered up to a limit. Further lines are dropped and
 * counted.
 */

import {fstatSync, write, writeSync} from 'node:fs';
import {Socket} from 'node:net';

/** Maximum number of characters that wait to be written. */
const waitingCharsMax = 1_024 * 1_024;
/** The pause after each write, ms. Lines that arrive during the pause are written together. */
const gatherMs = 10;
/** The pause before a retry if the pipe is full (EAGAIN), ms. */
const retryMs = 50;
/** How long the exiting process waits for the writer thread, ms. */
const lastWriteMs = 50;
/** How long the exiting process waits for room in a full pipe, ms. */
const lastWordsMs = 1_000;

export class LogWriter {
  readonly #fd: number;
  readonly #droppedLine: (count: number) => string;
  /** Null if the log goes to a file or terminal. */
  readonly #pipe: Socket | null;
  /** The bytes that did not fit into the pipe. Their write is retried soon. */
  #refused: Buffer = Buffer.alloc(0);
  #waiting = '';
  #writing = false;
  #gathering = false;
  #droppedCount = 0;

  constructor(fd: number, droppedLine: (count: number) => string) {
    this.#fd = fd;
    this.#droppedLine = droppedLine;
    this.#pipe = openPipe(fd);
    process.on('exit', () => this.#lastWords());
  }

  /** Implements the output interface of the library pino. Takes one line with its line feed. */
  write(line: string): void {
    if (this.#waiting.length + line.length > waitingCharsMax) {
      this.#droppedCount += 1;
      return;
    }
    this.#waiting += line;
    this.#next();
  }

  #next(): void {
    if (this.#writing || this.#gathering || this.#waiting === '') return;
    const bytes = Buffer.from(this.#waiting);
    this.#waiting = '';
    this.#writing = true;
    this.#send(bytes);
  }

  /** Waits briefly after a write, so that the next lines are written together. */
  #gather(): void {
    this.#gathering = true;
    const timer = setTimeout(() => {
      this.#gathering = false;
      this.#next();
    }, gatherMs);
    // Do not keep the process alive for this timer. Buffered lines are flushed at exit anyway.
    timer.unref();
  }

  #send(bytes: Buffer): void {
    if (this.#pipe === null) {
      write(this.#fd, bytes, (error, written) => this.#sent(bytes, error, written));
      return;
    }
    let written = 0;
    let error: NodeJS.ErrnoException | null = null;
    try {
      written = writeSync(this.#fd, bytes);
    } catch (cause) {
      error = cause as NodeJS.ErrnoException;
    }
    this.#sent(bytes, error, written);
  }

  #sent(bytes: Buffer, error: NodeJS.ErrnoException | null, written: number): void {
    if (error?.code === 'EAGAIN') {
      this.#refused = bytes;
      setTimeout(() => {
        this.#refused = Buffer.alloc(0);
        this.#send(bytes);
      }, retryMs).unref();
      return;
    }
    if (error === null && written < bytes.length) {
      this.#send(bytes.subarray(written));
      return;
    }
    // If the reader has closed the pipe (EPIPE), the daemon continues without a log.
    this.#writing = false;
    this.#sayDropped();
    this.#gather();
  }

  #sayDropped(): void {
    if (this.#droppedCount === 0) return;
    this.#waiting += this.#droppedLine(this.#droppedCount);
    this.#droppedCount = 0;
  }

  /**
   * Flushes the buffered lines at exit. It can not rely on the event loop, which no longer runs
   * then.
   */
  #lastWords(): void {
    this.#sayDropped();
    let left = Buffer.concat([this.#refused, Buffer.from(this.#waiting)]);
    if (this.#writing && this.#refused.length === 0) {
      // A background write is still in progress. Give it a moment to finish.
      sleep(lastWriteMs);
      if (left.length === 0) return;
      // Write the rest in the background too. A synchronous write to a stuck file or terminal would
      // keep the process from exiting.
      write(this.#fd, left, () => undefined);
      sleep(lastWriteMs);
      return;
    }
    const untilMs = performance.now() + lastWordsMs;
    while (left.length > 0 && performance.now() < untilMs) {
      try {
        left = left.subarray(writeSync(this.#fd, left));
      } catch (error) {
        // EAGAIN only means that the pipe is full. After any other error, give up: there is nowhere
        // left to report it.
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
        sleep(retryMs);
      }
    }
  }
}

/**
 * Opens the file descriptor as a pipe or socket, or returns null if it is neither. Writes to it
 * then never block, because Node.js sets O_NONBLOCK.
 */
function openPipe(fd: number): Socket | null {
  const stat = fstatSync(fd);
  if (!stat.isFIFO() && !stat.isSocket()) return null;
  try {
    return new Socket({fd, readable: false, writable: true});
  } catch {
    return null; // Node.js can not open a datagram socket this way.
  }
}

/** Blocks the whole thread, including the event loop. */
function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
