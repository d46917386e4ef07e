/**
 * A client that only knows the address of the service. It sends a request every 50 ms over a new
 * connection, and records which node answered, and how long no node answered.
 */

import {get} from 'node:http';

const intervalMs = 50;
/**
 * After this time without a response, the client reports that nobody answers. It keeps waiting,
 * because a slow response on a busy machine is not a failed request.
 */
const slowMs = 1_000;
const bodyBytesMax = 256;

export interface HttpSeen {
  /** The node that answered the last request, or null if nobody did. */
  readonly node: string | null;
  /** The time since the field `node` last changed, in ms. */
  readonly ageMs: number;
  /**
   * Longest time without an answer since the last call of `mark`, in ms. 0 if every request was
   * answered promptly.
   */
  readonly silenceMs: number;
  /** The number of requests that were refused or cut off since the last call of `mark`. */
  readonly failed: number;
  /** All nodes that answered since the last call of `mark`. */
  readonly answered: readonly string[];
}

export class HttpWatch {
  readonly #port: number;
  #node: string | null = null;
  #sinceMs = performance.now();
  #silenceMs = 0;
  #failed = 0;
  #silentSinceMs: number | null = null;
  readonly #answered = new Set<string>();
  #timer: NodeJS.Timeout | null = null;
  readonly #closing = new AbortController();

  constructor(port: number) {
    this.#port = port;
    void this.#ask();
  }

  get seen(): HttpSeen {
    const nowMs = performance.now();
    const silentMs = this.#silentSinceMs === null ? 0 : nowMs - this.#silentSinceMs;
    return {
      node: this.#node,
      ageMs: nowMs - this.#sinceMs,
      silenceMs: Math.max(this.#silenceMs, silentMs),
      failed: this.#failed,
      answered: [...this.#answered],
    };
  }

  /** Forgets which nodes have answered, the failed requests and the longest gap. */
  mark(): void {
    this.#silenceMs = 0;
    this.#failed = 0;
    if (this.#silentSinceMs !== null) this.#silentSinceMs = performance.now();
    this.#answered.clear();
  }

  close(): void {
    this.#closing.abort();
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  async #ask(): Promise<void> {
    const askedMs = performance.now();
    const {signal} = this.#closing;
    const slow = setTimeout(() => this.#note(null, askedMs), slowMs);
    const node = await answer(this.#port, signal);
    clearTimeout(slow);
    if (signal.aborted) return;
    if (node === null) this.#failed += 1;
    this.#note(node, askedMs);
    const restMs = Math.max(0, intervalMs - (performance.now() - askedMs));
    this.#timer = setTimeout(() => void this.#ask(), restMs);
  }

  #note(node: string | null, askedMs: number): void {
    if (node === null) {
      this.#silentSinceMs ??= askedMs;
    } else {
      this.#answered.add(node);
      if (this.#silentSinceMs !== null) {
        this.#silenceMs = Math.max(this.#silenceMs, performance.now() - this.#silentSinceMs);
      }
      this.#silentSinceMs = null;
    }
    if (node === this.#node) return;
    this.#node = node;
    this.#sinceMs = performance.now();
  }
}

/** Returns the first line of the answer, or null if the request has failed. */
function answer(port: number, signal: AbortSignal): Promise<string | null> {
  return new Promise((resolve) => {
    const request = get({host: '127.0.0.1', port, agent: false, signal}, (response) => {
      let body = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => {
        body = (body + chunk).slice(0, bodyBytesMax);
      });
      response.on('end', () => resolve(body.split('\n')[0] ?? ''));
      response.on('error', () => resolve(null));
    });
    request.on('error', () => resolve(null));
  });
}
