/**
 * Streams journal records as server-sent events. Each client first gets the history and then the
 * live records, without a gap. A client that reads too slowly is disconnected. It can reconnect and
 * resume by sending the sequence number of the last event that it received. If it has missed more
 * than it can get, the event `gap` says so.
 */

import type {ServerResponse} from 'node:http';
import {concerns} from '../../../journal/concerns.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {isEventRecord} from '../../status/events.ts';
import type {Answer, Question} from '../messages.ts';
import {stuckMs} from './respond.ts';

type EventsQuestion = Extract<Question, {readonly kind: 'events'}>;

const streamsMax = limits.running.webFollowers.most;
const unsentBytesMax = 1_024 * 1_024;
const longChars = 64 * 1_024;
/** Maximum number of live records that are queued for a client while its history is being read. */
const heldMax = 1_000;
/**
 * Live records are kept for this many ms, for clients that connect later. A new client may get its
 * history from a cached response, which lacks the records written since it was cached. The kept
 * records fill that gap, so this time must be longer than the lifetime of the cache.
 */
const recentMs = 2_000;
/**
 * How often a keep-alive comment is sent, ms. Many proxies close a connection after a minute
 * without data.
 */
const beatMs = 15_000;

interface Stream {
  readonly response: ServerResponse;
  readonly service: string | null;
  lastSeq: number;
  /** Live records that are queued until the history has been sent. Null once it has been sent. */
  held: unknown[] | null;
}

export class Streams {
  readonly #onFollow: (wanted: boolean) => void;
  readonly #streams = new Set<Stream>();
  /**
   * The live records of the last few seconds. Each new client gets them too, because its history
   * may come from a cached response that lacks them.
   */
  #recent: readonly {readonly record: unknown; readonly atMs: number}[] = [];
  #timer: NodeJS.Timeout | null = null;
  #turn: Promise<void> = Promise.resolve();

  constructor(onFollow: (wanted: boolean) => void) {
    this.#onFollow = onFollow;
  }

  get isFull(): boolean {
    return this.#streams.size >= streamsMax;
  }

  /**
   * Starts an event stream: sends the client the history, and then live records. Live records that
   * arrive while the history is being read are queued.
   *
   * A cached history lacks the newest records, which are normally added from `#recent`. But
   * `#recent` is filled only while a client is connected. So for the first client, the history is
   * read without the cache.
   */
  async open(
    response: ServerResponse,
    {service, since, limit}: EventsQuestion,
    stored: (isFresh: boolean) => Promise<Answer>,
  ): Promise<void> {
    // The client may have disconnected while its token was checked. In that case `close` has
    // already fired, and the listener below would never run.
    if (response.destroyed) return;
    const isFirst = this.#streams.size === 0;
    if (isFirst) this.#recent = [];
    const held = this.#recent.map(({record}) => record);
    const stream: Stream = {response, service, lastSeq: since, held};
    response.on('close', () => this.#leave(stream));
    this.#streams.add(stream);
    if (isFirst) this.#begin();
    response.write('retry: 1000\n\n');
    const answer = await stored(isFirst);
    // Many clients can share one long history. Send it to one of them in each turn of the loop.
    if (answer.body.length > longChars) {
      this.#turn = this.#turn.then(() => new Promise((resolve) => void setImmediate(resolve)));
      await this.#turn;
    }
    // Stop if the client disconnected while the history was read. Writing to the closed connection
    // would crash this process.
    if (!this.#streams.has(stream)) return;
    if (answer.status !== 200) {
      this.#end(stream, answer.body.trim());
      return;
    }
    stream.held = null;
    const history = JSON.parse(answer.body) as readonly unknown[];
    const next = seqOf(history[0]) ?? 0;
    // The numbers of one service's events always have holes.
    if (since > 0 && next > since + 1 && (service === null || history.length >= limit)) {
      response.write(`event: gap\ndata: ${JSON.stringify({after: since, next})}\n\n`);
    }
    for (const record of [...history, ...held]) {
      // Nothing leaves during this loop. If it were cut, the client would never get further.
      if (response.writableLength > unsentBytesMax - longChars) {
        return this.#end(stream, 'connect again for the next events');
      }
      send(stream, record);
    }
  }

  dismiss(response: ServerResponse, why: string): void {
    for (const stream of this.#streams) if (stream.response === response) this.#end(stream, why);
  }

  tell(record: unknown): void {
    if (seqOf(record) !== null) this.#remember(record);
    for (const stream of this.#streams) {
      if (stream.held === null) send(stream, record);
      else if (stream.held.length < heldMax) stream.held.push(record);
      else this.#end(stream, 'too many events at once');
    }
  }

  #remember(record: unknown): void {
    const atMs = performance.now();
    const young = this.#recent.filter((one) => atMs - one.atMs < recentMs);
    this.#recent = [...young, {record, atMs}].slice(-heldMax / 2);
  }

  /**
   * Ends all connections, because records may have been lost. The clients then connect again and
   * read the stored records.
   */
  lose(why: string): void {
    for (const stream of this.#streams) this.#end(stream, why);
  }

  #begin(): void {
    this.#onFollow(true);
    this.#timer = setInterval(() => {
      for (const {response} of this.#streams) response.write(': still here\n\n');
    }, beatMs);
  }

  #end(stream: Stream, why: string): void {
    stream.response.socket?.setTimeout(stuckMs);
    stream.response.end(`event: end\ndata: ${JSON.stringify({error: why})}\n\n`);
    this.#leave(stream);
  }

  #leave(stream: Stream): void {
    if (!this.#streams.delete(stream) || this.#streams.size > 0) return;
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#onFollow(false);
  }
}

/**
 * Returns the record's sequence number in the journal. Returns null for a progress report of a
 * running step, which is streamed but not written to the journal.
 */
function seqOf(record: unknown): number | null {
  const {seq} = (record ?? {}) as {readonly seq?: unknown};
  return typeof seq === 'number' ? seq : null;
}

function send(stream: Stream, record: unknown): void {
  const {response, service} = stream;
  if (response.destroyed) return;
  if (!isEventRecord(record) || (service !== null && !concerns(record, service))) return;
  const seq = seqOf(record);
  if (seq !== null) {
    if (seq <= stream.lastSeq) return;
    stream.lastSeq = seq;
  }
  const id = seq === null ? '' : `id: ${seq}\n`;
  response.write(`${id}data: ${JSON.stringify(record)}\n\n`);
  if (response.writableLength > unsentBytesMax) response.destroy();
}
