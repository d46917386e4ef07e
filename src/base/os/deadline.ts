/** A time limit that several steps share. Each step may use what the earlier ones have left. */

/** Node fires a longer timer at once. */
const timerMsMax = 2 ** 31 - 1;

export class Deadline {
  /** The whole limit, ms. A message about a timeout names this. */
  readonly limitMs: number;
  readonly #sinceMs: number;

  private constructor(limitMs: number, spentMs: number) {
    this.limitMs = limitMs;
    this.#sinceMs = performance.now() - spentMs;
  }

  /** The time runs from now, on the monotonic clock. `spentMs` were used in another process. */
  static in(limitMs: number, spentMs = 0): Deadline {
    return new Deadline(limitMs, spentMs);
  }

  get spentMs(): number {
    return performance.now() - this.#sinceMs;
  }

  /** Never below 0. */
  get leftMs(): number {
    return Math.max(0, this.limitMs - this.spentMs);
  }

  get isOver(): boolean {
    return this.leftMs === 0;
  }

  /** The deadline of one step: `limitMs` from now, but not after this one. */
  atMost(limitMs: number): Deadline {
    return Deadline.in(Math.min(limitMs, this.leftMs));
  }

  /**
   * The result of `work`, or `late` at the deadline or at the signal. Rejects if `work` does so in
   * time. The work is not cancelled and may still run, so the caller must not start it again.
   */
  race<Value>(work: Promise<Value>): Promise<Value | undefined>;
  race<Value, const Late>(
    work: Promise<Value> | Value,
    late: Late,
    signal?: AbortSignal,
  ): Promise<Value | Late>;
  async race(work: unknown, late?: unknown, signal?: AbortSignal): Promise<unknown> {
    const over = Promise.withResolvers<unknown>();
    const end = (): void => over.resolve(late);
    const timer = setTimeout(end, this.#timerMs);
    if (signal?.aborted === true) end();
    signal?.addEventListener('abort', end);
    try {
      return await Promise.race([work, over.promise]);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
    }
  }

  /** For work that can be cancelled: fires at the deadline, or with one of `others`. */
  signal(...others: readonly AbortSignal[]): AbortSignal {
    const own = AbortSignal.timeout(this.#timerMs);
    return others.length === 0 ? own : AbortSignal.any([own, ...others]);
  }

  get #timerMs(): number {
    return Math.min(timerMsMax, Math.ceil(this.leftMs));
  }
}
