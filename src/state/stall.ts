/**
 * Tracks the stalls of this daemon, which are periods in which it could not run, for example
 * because the machine was paused (engine/turn/stall.ts). After a stall, the daemon first reads
 * (drains) all queued packets, and then waits for a grace period before it acts.
 */

import {assert} from '../base/common/assert.ts';

/** The statistics of this daemon's stalls. */
export interface Stalls {
  readonly count: number;
  readonly worstMs: number;
  /** When the last stall began, that is, when the engine was due but did not run. */
  readonly sinceMs: number;
  /** When the last stall was noticed. Null if there was none. */
  readonly lastMs: number | null;
}

/** The recovery from the last stall, and the statistics of all stalls. */
export class Stall {
  #history: Stalls = {count: 0, worstMs: 0, sinceMs: 0, lastMs: null};
  #isDraining = false;
  #graceEndsMs = 0;
  /** The sequence number of the last heartbeat that was sent before the recovery from the stall. */
  #sequence = 0;

  get history(): Stalls {
    return this.#history;
  }

  /** True after a stall until all queued packets have been read. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** Until this time after a stall, no node is fenced and no service is started. */
  get graceEndsMs(): number {
    return this.#graceEndsMs;
  }

  /**
   * Returns true if the last stall ended before the heartbeat with this number was sent. A peer
   * that acknowledges that heartbeat has therefore been in contact with us since the stall.
   */
  isBefore(ackSequence: number): boolean {
    return ackSequence > this.#sequence;
  }

  /** Records a stall of `lateMs` that was just noticed. */
  begin({nowMs, lateMs}: {readonly nowMs: number; readonly lateMs: number}): void {
    const {count, worstMs} = this.#history;
    const times = {sinceMs: nowMs - lateMs, lastMs: nowMs};
    this.#history = {count: count + 1, worstMs: Math.max(worstMs, lateMs), ...times};
    this.#isDraining = true;
  }

  /**
   * Records that all queued packets have been read. `sequence` is the number of the last heartbeat
   * that was sent.
   */
  noteDrained(end: {readonly graceEndsMs: number; readonly sequence: number}): void {
    this.#isDraining = false;
    this.#graceEndsMs = end.graceEndsMs;
    this.#sequence = end.sequence;
  }

  /** Ends the grace period early. */
  endGrace(nowMs: number): void {
    this.#graceEndsMs = nowMs;
  }

  /** Asserts that the recorded heartbeat number is not beyond the last one that was sent. */
  check(sentSequence: number): void {
    assert(this.#sequence <= sentSequence, 'a stall has ended after a heartbeat that was not sent');
  }

  /** Returns an independent copy of this object. */
  copy(): Stall {
    const copy = new Stall();
    copy.#history = this.#history;
    copy.#isDraining = this.#isDraining;
    copy.#graceEndsMs = this.#graceEndsMs;
    copy.#sequence = this.#sequence;
    return copy;
  }
}
