import {settled} from '../../base/host/faults.ts';

/** The pause between two rounds, ms. */
const everyMs = 60_000;
/** Changes that occur within this many ms are handled together. */
const gatherMs = 200;

/** Runs a round of questions once a minute, one round at a time. The first `soon` starts it. */
export class Poller {
  readonly #round: () => Promise<void>;
  #timer: NodeJS.Timeout | undefined;
  #running = Promise.resolve();
  #isClosed = false;

  constructor(what: string, round: () => Promise<void>, onFault = (): void => undefined) {
    this.#round = () => settled(what, async () => (this.#isClosed ? undefined : round()), onFault);
  }

  soon(afterMs = gatherMs): void {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.soon(everyMs);
      this.#running = this.#running.then(this.#round);
    }, afterMs).unref();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    return this.#running;
  }
}
