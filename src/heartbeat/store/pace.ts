/** Retries requests that a store has refused, and spaces the writes where it limits their rate. */

import {sleep, type Timers, type Work} from '../../base/common/work.ts';
import {BusyFault} from './object-port.ts';
import {WriteDeferred} from './round.ts';

export interface Patience {
  /** The pause before each further attempt. */
  readonly pausesMs?: readonly number[];
  /** No further attempt begins after this time. */
  readonly untilMs: number;
  /** Called after each refusal, with their number so far. It may throw to end the attempts. */
  readonly onRefusal?: (fault: BusyFault, count: number) => void;
}

const usualPausesMs = [25, 50, 100, 200, 400, 800];

/** Repeats a request while the store asks for another attempt. */
export function* retried<Value>(
  timers: Timers,
  {pausesMs = usualPausesMs, untilMs, onRefusal}: Patience,
  request: () => Work<Value>,
): Work<Value> {
  for (let count = 1; ; count += 1) {
    try {
      return yield* request();
    } catch (error) {
      if (!(error instanceof BusyFault)) throw error;
      onRefusal?.(error, count);
      const pauseMs = pausesMs[count - 1];
      if (pauseMs === undefined || timers.nowMs() + pauseMs >= untilMs) throw error;
      yield* sleep(timers, pauseMs);
    }
  }
}

/** Google Cloud Storage and Cloudflare R2 accept one write to an object in this time. */
export const limitMs = 1_000;
const spacingMsMax = 3 * limitMs;
/** The spacing is forgotten after this time, so a brief overload does not slow a store for good. */
const rememberedMs = 60_000;

/** The spacing of the writes to one object. There is none until the store has throttled them. */
export class Pace {
  readonly #timers: Timers;
  readonly #spacingMsMax: number;
  #spacingMs = 0;
  #learnedMs = -Infinity;
  #writtenMs: number;

  /** A store that cannot take one write every `renewMs` is faulty, so it gets no longer spacing. */
  constructor(timers: Timers, renewMs: number) {
    this.#timers = timers;
    this.#spacingMsMax = Math.min(renewMs, spacingMsMax);
    this.#writtenMs = timers.nowMs(); // An earlier process may have written just now.
  }

  /** Throws `WriteDeferred` if it is too early for the next write. */
  check(): void {
    const nowMs = this.#timers.nowMs();
    const forMs = this.#writtenMs + this.#spacingMs - nowMs;
    if (forMs > 0 && nowMs < this.#learnedMs + rememberedMs) throw new WriteDeferred(forMs);
  }

  /** Call this when the store has answered a write. */
  noteWritten(): void {
    this.#writtenMs = this.#timers.nowMs();
  }

  /** Throws `WriteDeferred` if the last write is recent enough to explain the refusal. */
  noteThrottled(): void {
    const nowMs = this.#timers.nowMs();
    const spacingMs = limitMs * (Math.floor((nowMs - this.#writtenMs) / limitMs) + 1);
    if (spacingMs > this.#spacingMsMax) return;
    [this.#spacingMs, this.#learnedMs] = [spacingMs, nowMs];
    this.check();
  }
}
