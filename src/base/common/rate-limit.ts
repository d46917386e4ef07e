/** A rate limiter that counts requests per client address and minute. */

const windowMs = 60_000;
/**
 * Maximum number of client addresses with a separate counter. Further addresses share one counter.
 */
const addressesMax = 4_096;
const others = '*';

export class RateLimit {
  readonly #perMinuteMax: () => number;
  readonly #counts = new Map<string, number>();
  #sinceMs = Number.NEGATIVE_INFINITY;

  constructor(perMinuteMax: () => number) {
    this.#perMinuteMax = perMinuteMax;
  }

  /**
   * Counts a request and checks it against the limit. Returns:
   * - `welcome`: the request is within the limit.
   * - `first`: it is this address's first request over the limit in this minute, so log it.
   * - `refused`: it is a later request over the limit, which need not be logged.
   */
  admit(address: string, nowMs: number): 'welcome' | 'first' | 'refused' {
    const count = this.count(address, nowMs) + 1;
    this.#counts.set(this.#nameOf(address), count);
    const excess = count - this.#perMinuteMax();
    return excess <= 0 ? 'welcome' : excess === 1 ? 'first' : 'refused';
  }

  /** How many requests this address has sent in this minute. */
  count(address: string, nowMs: number): number {
    if (nowMs - this.#sinceMs >= windowMs) {
      this.#counts.clear();
      this.#sinceMs = nowMs;
    }
    return this.#counts.get(this.#nameOf(address)) ?? 0;
  }

  #nameOf(address: string): string {
    const isKnown = this.#counts.has(address) || this.#counts.size < addressesMax;
    return isKnown ? address : others;
  }
}
