/**
 * Updates the data that the page shows: the status, the journals of all nodes, and the replication
 * lag.
 */

import type {LagTrace} from '../../../base/common/lag-trace.ts';
import {ask, errorOf, send, token} from './ask.ts';
import {Journals, type Told} from './journals.ts';
import type {Status} from './status.ts';

export interface Sight {
  /** The last status. Null before the first answer. */
  readonly status: Status | null;
  /** When the last status arrived, by the clock of the browser, ms. */
  readonly seenMs: number;
  /** Why there is no newer status. Null if the node answers. */
  readonly fault: string | null;
  /** True from a refusal of the node until it sends a status again. */
  readonly needsToken: boolean;
  /** Null until the journals have been read. */
  readonly told: Told | null;
  readonly lags: readonly LagTrace[];
}

export const nothing: Sight = {
  status: null,
  seenMs: 0,
  fault: null,
  needsToken: false,
  told: null,
  lags: [],
};

const statusMs = 2_000;
const leastMsMax = 4_000;
/** The polling interval while the browser tab is in the background. */
const hiddenMs = 30_000;
const lagsMs = 60_000;

export class Feed {
  readonly #show: (sight: Sight) => void;
  #sight = nothing;
  readonly #journals = new Journals();
  /** True if another refresh was requested while a status request was already in progress. */
  #isWanted = false;
  #endPause: () => void = () => undefined;
  #lagsReadMs = -Infinity;

  constructor(show: (sight: Sight) => void) {
    this.#show = show;
  }

  start(): void {
    void this.#readStatus();
    void follow(() => this.refresh());
    document.addEventListener('visibilitychange', () => this.#wake());
  }

  /** Reads the status as soon as possible, for example after a command or with a new token. */
  refresh(): void {
    this.#journals.outdate();
    this.#wake();
  }

  #wake(): void {
    this.#isWanted = true;
    this.#endPause();
  }

  async #readStatus(): Promise<never> {
    for (;;) {
      this.#isWanted = false;
      const askedMs = performance.now();
      const hasToken = token.get() !== '';
      const reply = await ask('/v1/status');
      if (reply.status === 200) {
        const status = reply.body as Status;
        this.#set({status, seenMs: Date.now(), fault: null, needsToken: false});
        void this.#readJournals(status);
        void this.#readLags(status);
      } else if (reply.status === 401 && !hasToken) {
        // The form says that a token is needed. Why the last token was refused stays on the screen.
        if (!this.#sight.needsToken) this.#set({needsToken: true, fault: null});
      } else {
        const needsToken = this.#sight.needsToken || reply.status === 401;
        this.#set({fault: errorOf(reply), needsToken});
      }
      await this.#pause(performance.now() - askedMs);
    }
  }

  /**
   * Waits until the next status request is due, or until a cluster event arrives. The minimum wait
   * grows with the duration of the last request (`tookMs`), so that a slow server is not flooded.
   */
  async #pause(tookMs: number): Promise<void> {
    const leastMs = Math.min(leastMsMax, 250 + 4 * tookMs);
    await new Promise((resolve) => setTimeout(resolve, leastMs));
    if (this.#isWanted) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, document.hidden ? hiddenMs : statusMs);
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  async #readJournals(status: Status): Promise<void> {
    const told = await this.#journals.read(status);
    if (told !== null) this.#set({told});
  }

  async #readLags({copies}: Status): Promise<void> {
    const nowMs = performance.now();
    if (copies.length === 0 || nowMs - this.#lagsReadMs < lagsMs) return;
    this.#lagsReadMs = nowMs;
    const reply = await ask('/v1/copies');
    if (reply.status === 200) this.#set({lags: reply.body as readonly LagTrace[]});
  }

  #set(change: Partial<Sight>): void {
    this.#sight = {...this.#sight, ...change};
    this.#show(this.#sight);
  }
}

// Listens to the event stream of `/v1/events`. It does not use the browser's EventSource, which can
// not send an authorization token.

const pauseMs = 2_000;

/** Calls `tell` when something has happened. Connects again when the connection has ended. */
async function follow(tell: () => void): Promise<never> {
  for (;;) {
    try {
      const response = await send('/v1/events?limit=1', {headers: {accept: 'text/event-stream'}});
      if (response.ok && response.body !== null) await read(response.body, tell);
    } catch {
      // The connection was lost. Just reconnect: if the node is down, the regular status request
      // will report that.
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

async function read(body: ReadableStream<Uint8Array>, tell: () => void): Promise<void> {
  const reader = body
    .pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array>)
    .getReader();
  for (;;) {
    const {done, value} = await reader.read();
    if (done) return;
    // Lines that begin with a colon only keep the connection open.
    if (/^[^:\n]/m.test(value)) tell();
  }
}
