/** The questions about one address and the answers to them, and what they prove at a given time. */

import {probeCount, probeGapMs} from './conflict.ts';

/** `early` will become one of the others. `unknown` proves nothing. */
export type Finding = 'free' | 'early' | 'unknown' | {readonly hardware: string};

/** True for an answer that a host gave before it let go of the address. */
export type Excuse = (hardware: string, atMs: number) => boolean;

export const searchMs = probeCount * probeGapMs;
/** After a longer pause between two questions, the earlier ones no longer count. */
const pauseMsMax = 2 * probeGapMs;
/** An answer counts until a whole search has followed it. */
const answerMs = searchMs + probeGapMs;
const hostsMax = 16;

export class Tally {
  /** The questions in a row. Null before the first attempt. */
  #count: number | null = null;
  #sinceMs = 0;
  #askedMs = -Infinity;
  /** When each hardware address last answered. */
  readonly #heard = new Map<string, number>();

  asked(nowMs: number): void {
    if (this.#count === null || nowMs - this.#askedMs > pauseMsMax) this.#count = 0;
    if (this.#count === 0) this.#sinceMs = nowMs;
    this.#count += 1;
    this.#askedMs = nowMs;
  }

  /** Only the questions from now on count. */
  renew(): void {
    this.#count = null;
  }

  /** A question or an answer may have been lost. */
  doubt(): void {
    this.#count = 0;
  }

  hear(hardware: string, nowMs: number): void {
    for (const [one, atMs] of this.#heard) if (nowMs - atMs > answerMs) this.#heard.delete(one);
    if (this.#heard.size < hostsMax || this.#heard.has(hardware)) this.#heard.set(hardware, nowMs);
    else this.doubt();
  }

  finding(nowMs: number, isExcused: Excuse): Finding {
    for (const [hardware, atMs] of this.#heard) {
      if (nowMs - atMs <= answerMs && !isExcused(hardware, atMs)) return {hardware};
    }
    if (this.#count === null) return 'early';
    if (this.#count === 0 || nowMs - this.#askedMs > pauseMsMax) return 'unknown';
    return this.#count >= probeCount && this.leftMs(nowMs) <= 0 ? 'free' : 'early';
  }

  /** How long the search still needs at least. */
  leftMs(nowMs: number): number {
    return this.#count === null ? searchMs : this.#sinceMs + searchMs - nowMs;
  }
}
