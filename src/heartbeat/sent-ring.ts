/**
 * Remembers when each of our heartbeats was sent. If a peer acknowledges a heartbeat, the peer was
 * alive after that time. To save space, heartbeats sent in quick succession all get the time of the
 * first one. So a stored time may be too early, but never too late. Old entries are overwritten.
 */

import {assert} from '../base/common/assert.ts';

/** Means that something has not happened. It is earlier than any other time. */
export const never = -Infinity;

/**
 * The number of entries in the ring buffer. Entries are spaced so that half of them cover at least
 * `spanMs`, the time for which they must be kept. So a full buffer reaches back at least twice as
 * far as needed.
 */
const entriesMax = 1_024;

export class SentRing {
  readonly #sequences = new Float64Array(entriesMax);
  readonly #datesMs = new Float64Array(entriesMax);
  readonly #spacingMs: number;
  #count = 0;
  #lastSequence = 0;

  /**
   * `spanMs` is how long the send time of a heartbeat must be remembered. Pass the longest dead
   * time of all links and disks.
   */
  constructor(spanMs: number) {
    this.#spacingMs = spanMs / (entriesMax / 2);
  }

  /** Call this for each heartbeat that is sent, in order of sequence number. */
  note(sequence: number, nowMs: number): void {
    assert(sequence > this.#lastSequence, 'a sequence was used twice');
    this.#lastSequence = sequence;
    const newest = (this.#count + entriesMax - 1) % entriesMax;
    if (this.#count > 0 && nowMs - this.#datesMs[newest]! < this.#spacingMs) return;
    const slot = this.#count % entriesMax;
    this.#sequences[slot] = sequence;
    this.#datesMs[slot] = nowMs;
    this.#count += 1;
  }

  /**
   * Returns the time when the heartbeat was sent, or a slightly earlier one. Returns `never` if the
   * heartbeat is too old or was never sent.
   */
  dateOf(sequence: number): number {
    if (sequence > this.#lastSequence) return never;
    const oldest = Math.max(0, this.#count - entriesMax);
    if (this.#count === 0 || this.#sequences[oldest % entriesMax]! > sequence) return never;
    let high = this.#count - 1;
    let low = high;
    // The requested heartbeat is usually recent, so the search begins with the newest entry.
    for (let back = 1; this.#sequences[low % entriesMax]! > sequence; back *= 2) {
      high = low - 1;
      low = Math.max(oldest, low - back);
    }
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.#sequences[middle % entriesMax]! <= sequence) low = middle;
      else high = middle - 1;
    }
    return this.#datesMs[low % entriesMax]!;
  }
}
