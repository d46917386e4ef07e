/**
 * Subscribes to the daemon's new journal records while at least one HTTP client is listening for
 * events. All clients share one connection to the daemon.
 */

import {call} from '../../control/io/client.ts';
import {protocolVersion} from '../../control/types.ts';
import type {GateMessage} from '../messages.ts';

/** The delay before reconnecting, after the daemon has closed or refused the connection. */
const againMs = 1_000;

export class Follower {
  readonly #socketPath: string;
  readonly #tell: (message: GateMessage) => void;
  #stop: AbortController | null = null;

  constructor(socketPath: string, tell: (message: GateMessage) => void) {
    this.#socketPath = socketPath;
    this.#tell = tell;
  }

  follow(wanted: boolean): void {
    if (wanted === (this.#stop !== null)) return;
    this.#stop?.abort();
    this.#stop = wanted ? new AbortController() : null;
    if (this.#stop !== null) void this.#hear(this.#stop.signal);
  }

  async #hear(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const end = await call({
        socketPath: this.#socketPath,
        request: {
          v: protocolVersion,
          id: 1,
          node: null,
          actor: 'reader',
          op: 'events',
          service: null,
          sinceSeq: 0,
          limit: 0,
          follow: true,
        },
        silenceMs: null,
        signal,
        onEvent: (record) => this.#tell({record}),
      });
      if (signal.aborted) return;
      this.#tell({lost: end.ok ? end.value.text : end.error.message});
      await new Promise((resolve) => {
        setTimeout(resolve, againMs);
      });
    }
  }
}
