/** Limits how often each address may do something per minute. */

const windowMs = 60_000;
/** Maximum number of addresses that are counted separately. All others are counted together. */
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
   * Counts a request. Returns `welcome` if it is within the limit. Otherwise returns `first` for
   * the first excess request of this address in the current minute, and `refused` for later ones.
   * This lets the caller log only once.
   */
  knock(address: string, nowMs: number): 'welcome' | 'first' | 'refused' {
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
