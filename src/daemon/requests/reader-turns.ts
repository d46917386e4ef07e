/**
 * Gives readers their share of the daemon's loop. However many of them ask, their work runs in
 * slices, and the loop is left to the heartbeats and the engine between two slices.
 */

import type {Exchange} from '../../operator/control/io/session.ts';

/** `quick` work concerns one service, such as a health check. It never waits behind `slow` work. */
export type Lane = 'quick' | 'slow';

/** A slice runs quick work for this many ms, and then one piece of slow work. */
const quickMs = 10;
/** Once readers have used this many ms, they rest for as long, but at most `restMsMax`. */
const shareMs = 5;
const restMsMax = 50;

export class ReaderTurns {
  /** Needs no limit of its own: each entry is an open request, and those are limited. */
  readonly #waiting: Readonly<Record<Lane, Set<() => void>>> = {quick: new Set(), slow: new Set()};
  #usedMs = 0;
  #isPlanned = false;

  /** Runs `work` in its turn. Only the part of `work` before its first `await` is in the slice. */
  take<Value>(lane: Lane, work: () => Value): Promise<Awaited<Value>> {
    return new Promise((resolve, reject) => {
      this.#add(lane, () => void run(work).then(resolve, reject));
    });
  }

  /** Like `take`, but drops the work if the client leaves before its turn. */
  serve(lane: Lane, exchange: Exchange, work: () => unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const job = (): void => void run(work).then(resolve, reject);
      exchange.onGone(() => {
        if (this.#waiting[lane].delete(job)) resolve(undefined);
      });
      this.#add(lane, job);
    });
  }

  #add(lane: Lane, job: () => void): void {
    this.#waiting[lane].add(job);
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    setImmediate(() => this.#slice());
  }

  #slice(): void {
    const {quick, slow} = this.#waiting;
    if (quick.size + slow.size === 0) {
      this.#isPlanned = false;
      return;
    }
    const beganMs = performance.now();
    while (quick.size > 0 && performance.now() - beganMs < quickMs) runFirst(quick);
    runFirst(slow);
    this.#usedMs += performance.now() - beganMs;
    if (this.#usedMs < shareMs) {
      setImmediate(() => this.#slice());
      return;
    }
    // After a stall the timer is due before the loop has read its sockets.
    setTimeout(() => setImmediate(() => this.#slice()), Math.min(this.#usedMs, restMsMax));
    this.#usedMs = 0;
  }
}

function runFirst(jobs: Set<() => void>): void {
  const [job] = jobs;
  if (job === undefined) return;
  jobs.delete(job);
  job();
}

/** Turns an exception into a rejection, so that it does not end the slice. */
async function run<Value>(work: () => Value): Promise<Awaited<Value>> {
  return await work();
}
