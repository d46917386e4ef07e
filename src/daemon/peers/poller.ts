import {settled} from '../../base/host/faults.ts';

/** The pause between two rounds, ms. */
const everyMs = 60_000;
/** Changes that occur within this many ms are handled together. */
const gatherMs = 200;

/** The pause before the first repetition of a failed round, ms. It doubles with each failure. */
const retryMs = 1_000;

/** Runs a round of questions once a minute, one round at a time. The first `soon` starts it. */
export class Poller {
  readonly #round: () => Promise<void>;
  #timer: NodeJS.Timeout | undefined;
  #running = Promise.resolve();
  #dueMs = Infinity;
  #failedRounds = 0;
  #isClosed = false;

  constructor(what: string, round: () => Promise<void>, onFault = (): void => undefined) {
    this.#round = () => settled(what, async () => (this.#isClosed ? undefined : round()), onFault);
  }

  soon(afterMs = gatherMs): void {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    this.#dueMs = performance.now() + afterMs;
    this.#timer = setTimeout(() => {
      this.soon(everyMs);
      this.#running = this.#running.then(this.#round);
    }, afterMs).unref();
  }

  /** Call this at the end of a round. A round in which a request has failed is repeated early. */
  noteResult(hasFailed: boolean): void {
    const afterMs = retryMs * 2 ** this.#failedRounds;
    this.#failedRounds = hasFailed ? this.#failedRounds + 1 : 0;
    if (hasFailed && performance.now() + afterMs < this.#dueMs) this.soon(afterMs);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    return this.#running;
  }
}
