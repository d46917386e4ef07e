/**
 * One connection from a local client or a peer. It reads request lines, passes them to the handler,
 * and sends the responses.
 *
 * The client may be faulty or hostile. So there are limits on the length of a line, the time taken
 * to send a line, the number of pending requests, the idle time, and the output that the client has
 * not read yet.
 */

import type {Duplex} from 'node:stream';
import {apart, settled} from '../../../base/host/faults.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {jsonPieces} from '../json-pieces.ts';
import {LineSplitter} from '../line-splitter.ts';
import {parseRequest} from '../parse-request.ts';
import {lineBytesMax, requestBytesMax, type ReplyLine, type Request} from '../types.ts';
import {packAnswer, type Refusal} from './packed-answer.ts';

export interface SessionLimits {
  /** Maximum number of open requests on this connection. */
  readonly requestsMax: number;
  /** After its first byte, a request line must be complete within this many ms. */
  readonly lineMs: number;
  /** A connection without an open request is closed after it has been idle for this many ms. */
  readonly idleMs: number;
  /**
   * The maximum output that may be queued for a slow client, bytes. Above it, the client is
   * disconnected.
   */
  readonly queueBytesMax: number;
}

/** Sends the answers to one request. */
export interface Exchange {
  /** Sends a line. Lines after `end`, or after the client has disconnected, are dropped. */
  reply(line: Reply): void;
  /** Calls the listener if the client disconnects or cancels the request before the `end` line. */
  onGone(listener: () => void): void;
  /**
   * Backpressure for long responses: await it before sending more. It resolves when the client has
   * read most of the queued output, or has disconnected. Absent if there is never a need to wait.
   */
  room?(): Promise<void>;
}

/** An answer without its id, which the session adds. */
export type Reply = ReplyLine extends infer Line
  ? Line extends ReplyLine
    ? Omit<Line, 'id'>
    : never
  : never;

type End = Extract<ReplyLine, {readonly kind: 'end'}>;

/** Handles one request. If it throws or rejects, `answering` reports the error to the client. */
export type RequestHandler = (request: Request, exchange: Exchange) => unknown;

export interface SessionOptions {
  readonly handler: RequestHandler;
  readonly limits: SessionLimits;
  /** Returns true if the data queued for all clients together exceeds its limit. */
  readonly crowded: () => boolean;
}

/**
 * If the output queued for all clients together exceeds its limit, a client is disconnected only if
 * its own queue holds more than this many bytes.
 */
const queueBytesSmall = 256 * 1_024;
/**
 * How long the connection of a refused client stays open, ms. This gives the client time to read
 * the error message.
 */
const lingerMs = 1_000;

const leaving = 'reporting that a client has disconnected';

/** The state of a pending request: the callbacks to run if its client disconnects. */
type Open = (() => void)[];

export class Session {
  readonly #stream: Duplex;
  readonly #handler: RequestHandler;
  readonly #limits: SessionLimits;
  readonly #crowded: () => boolean;
  readonly #splitter = new LineSplitter(requestBytesMax);
  readonly #open = new Map<number, Open>();
  /** Requests whose answer is being compressed. */
  readonly #packing = new Set<number>();
  #lineTimer: NodeJS.Timeout | null = null;
  #idleTimer: NodeJS.Timeout | null = null;
  #ended = false;

  constructor(stream: Duplex, options: SessionOptions) {
    this.#stream = stream;
    this.#handler = answering(options.handler);
    this.#limits = options.limits;
    this.#crowded = options.crowded;
    stream.on('data', (bytes: Uint8Array) => this.#onData(bytes));
    stream.on('end', () => this.#onEnd());
    stream.on('error', () => stream.destroy());
    stream.on('close', () => this.#onClose());
    this.#restIdle();
  }

  /** The number of bytes that the other end has not read yet. */
  get queuedBytes(): number {
    return this.#stream.writableLength;
  }

  /** Ends the connection. Data that was written before is still sent if the other end reads it. */
  close(): void {
    this.#stream.end();
  }

  destroy(): void {
    this.#stream.destroy();
  }

  #onData(bytes: Uint8Array): void {
    const lines = this.#splitter.push(bytes);
    for (const line of lines) this.#onLine(line);
    if (this.#splitter.broken) {
      this.#giveUp(`the request is too long: the limit is ${requestBytesMax} bytes`);
      return;
    }
    this.#watchLine(lines.length > 0);
  }

  /**
   * Starts the timeout for an incomplete request line. It runs from the line's first byte, so a
   * client can not extend it by sending the line slowly. `fresh` restarts it for a new line.
   */
  #watchLine(fresh: boolean): void {
    if (fresh && this.#lineTimer !== null) {
      clearTimeout(this.#lineTimer);
      this.#lineTimer = null;
    }
    if (this.#splitter.pendingBytes === 0) return;
    this.#lineTimer ??= setTimeout(() => {
      this.#giveUp(`timeout: the request line was not complete within ${this.#limits.lineMs} ms`);
    }, this.#limits.lineMs);
  }

  /**
   * Tells the client why it is refused, and ends the connection. The server keeps reading for a
   * moment, because closing a socket with unread data could discard the error message.
   */
  #giveUp(text: string): void {
    this.#refuse(0, text);
    this.#stream.end();
    this.#stream.removeAllListeners('data');
    this.#stream.resume();
    this.#clearTimers();
    this.#idleTimer = setTimeout(() => this.#stream.destroy(), lingerMs);
  }

  #onLine(line: string): void {
    if (line.trim() === '') return;
    const parsed = parseRequest(line);
    if (!parsed.ok) {
      const {message, hint} = parsed.error;
      this.#refuse(idOf(line), hint === undefined ? message : `${message}. ${hint}`);
      return;
    }
    const {id} = parsed.value;
    if (this.#open.has(id)) {
      this.#refuse(id, `request ${id} is still open: use another id`);
      return;
    }
    if (this.#open.size >= this.#limits.requestsMax) {
      const text =
        `${this.#open.size} requests are open on this connection, which is the limit: wait ` +
        'for a response';
      this.#write({id, kind: 'end', exit: exitCodes.busy, text, data: null});
      return;
    }
    if (parsed.value.op === 'forget') this.#forget(parsed.value.request);
    this.#open.set(id, []);
    this.#restIdle();
    const exchange: Exchange = {
      reply: (reply) => this.#reply(id, reply),
      onGone: (listener) => void this.#open.get(id)?.push(listener),
      room: () => this.#room(),
    };
    void this.#handler(parsed.value, exchange);
  }

  #forget(id: number): void {
    const listeners = this.#open.get(id) ?? [];
    this.#open.delete(id);
    for (const listener of listeners) apart(leaving, listener);
  }

  #reply(id: number, reply: Reply): void {
    if (!this.#open.has(id) || this.#packing.has(id)) return;
    if (reply.kind === 'end') this.#answer({id, ...reply});
    else {
      if (reply.kind === 'event') this.#gather();
      this.#write({id, ...reply});
    }
  }

  /** Lines that are written in one go leave with one system call. */
  #gather(): void {
    if (this.#stream.writableCorked > 0) return;
    this.#stream.cork();
    process.nextTick(() => this.#stream.uncork());
  }

  #answer(end: End): void {
    const pieces = jsonPieces(end);
    const begin = beginning(pieces);
    if (begin.isAll) {
      this.#finish(end.id, begin.text);
      return;
    }
    this.#packing.add(end.id);
    void this.#answerInParts(end.id, chain(begin.text, pieces));
  }

  async #answerInParts(id: number, pieces: Iterable<string>): Promise<void> {
    const parts = await settled<readonly string[] | Refusal>(
      'compressing a response',
      () => packAnswer(pieces),
      (why) => ({exit: exitCodes.failed, why}),
    );
    this.#packing.delete(id);
    if (!this.#open.has(id)) return;
    if ('why' in parts) {
      const {exit, why: text} = parts;
      this.#finish(id, JSON.stringify({id, kind: 'end', exit, text, data: null}));
      return;
    }
    for (const text of parts) this.#write({id, kind: 'part', text});
    // This `end` line is only a stand-in, because the real response is in the `part` lines above.
    const end = {id, kind: 'end', exit: exitCodes.failed, text: '', data: null} as const;
    this.#finish(id, JSON.stringify({...end, parts: parts.length}));
  }

  #finish(id: number, line: string): void {
    this.#open.delete(id);
    this.#writeText(line);
    this.#restIdle();
    if (this.#ended && this.#open.size === 0) this.#stream.end();
  }

  async #room(): Promise<void> {
    const stream = this.#stream;
    await new Promise(setImmediate);
    if (stream.destroyed || stream.writableLength < queueBytesSmall) return;
    await new Promise<void>((resolve) => {
      const late = setTimeout(() => stream.destroy(), this.#limits.idleMs);
      const end = (): void => {
        clearTimeout(late);
        stream.off('drain', end).off('close', end);
        resolve();
      };
      stream.on('drain', end).on('close', end);
    });
  }

  #refuse(id: number, text: string): void {
    this.#write({id, kind: 'end', exit: exitCodes.usage, text, data: null});
  }

  #write(line: ReplyLine): void {
    this.#writeText(JSON.stringify(line));
  }

  #writeText(text: string): void {
    if (this.#stream.destroyed || this.#stream.writableEnded) return;
    this.#stream.write(`${text}\n`);
    const queued = this.#stream.writableLength;
    const crowded = queued > queueBytesSmall && this.#crowded();
    if (queued > this.#limits.queueBytesMax || crowded) this.#stream.destroy();
  }

  #restIdle(): void {
    if (this.#idleTimer !== null) clearTimeout(this.#idleTimer);
    this.#idleTimer = null;
    if (this.#open.size > 0 || this.#stream.destroyed) return;
    this.#idleTimer = setTimeout(() => this.#stream.destroy(), this.#limits.idleMs);
  }

  /**
   * Called when the client has closed its side of the connection. It may have exited, or it may
   * have half-closed and still wait for responses. To find out, write an empty line: the write
   * fails if the client is gone, and a live client ignores the line.
   */
  #onEnd(): void {
    this.#ended = true;
    if (this.#open.size === 0) this.#stream.end();
    else this.#stream.write('\n');
  }

  #onClose(): void {
    this.#clearTimers();
    const open = [...this.#open.values()];
    this.#open.clear();
    for (const listener of open.flat()) apart(leaving, listener);
  }

  #clearTimers(): void {
    if (this.#lineTimer !== null) clearTimeout(this.#lineTimer);
    if (this.#idleTimer !== null) clearTimeout(this.#idleTimer);
    this.#lineTimer = null;
    this.#idleTimer = null;
  }
}

/** Wraps a handler, so that the client gets an answer if the handler throws or rejects. */
export function answering(handler: RequestHandler): RequestHandler {
  return (request, exchange) =>
    settled(
      `the request ${request.op}`,
      async () => void (await handler(request, exchange)),
      (text) => exchange.reply({kind: 'end', exit: exitCodes.failed, text, data: null}),
    );
}

/**
 * Reads as much of a response as is needed to tell whether it fits into one line. Returns the text
 * read so far, and in `isAll` whether this is the whole response.
 */
function beginning(pieces: Iterator<string, void>): {text: string; isAll: boolean} {
  let [text, bytes] = ['', 0];
  while (bytes <= lineBytesMax) {
    const next = pieces.next();
    if (next.done === true) return {text, isAll: true};
    text += next.value;
    bytes += Buffer.byteLength(next.value);
  }
  return {text, isAll: false};
}

function* chain(first: string, rest: Iterable<string>): Generator<string, void> {
  yield first;
  yield* rest;
}

/**
 * Extracts the id from an invalid request, so that the client can match the error to it. Returns 0
 * if there is none.
 */
function idOf(line: string): number {
  const match = /"id"\s*:\s*(\d{1,15})/.exec(line);
  return match === null ? 0 : Number(match[1]);
}
