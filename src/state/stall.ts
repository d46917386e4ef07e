/** The stalls of this daemon: the times in which it could not run (engine/turn/stall.ts). */

import {assert} from '../base/common/assert.ts';

export interface Stalls {
  readonly count: number;
  readonly worstMs: number;
  /** When the last one began: when the engine was due, but did not run. */
  readonly sinceMs: number;
  /** When it was noticed. */
  readonly lastMs: number | null;
}

export class Stall {
  #history: Stalls = {count: 0, worstMs: 0, sinceMs: 0, lastMs: null};
  #isDraining = false;
  #graceEndsMs = 0;
  /** Never beyond the last heartbeat that was sent. */
  #sequence = 0;

  get history(): Stalls {
    return this.#history;
  }

  /** True until all packets that have waited are read. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** Until this time after a stall, no node is fenced and no service is started. */
  get graceEndsMs(): number {
    return this.#graceEndsMs;
  }

  /** True if a peer that acknowledges this heartbeat has heard us after the stall. */
  isBefore(ackSequence: number): boolean {
    return ackSequence > this.#sequence;
  }

  begin({nowMs, lateMs}: {readonly nowMs: number; readonly lateMs: number}): void {
    const {count, worstMs} = this.#history;
    const times = {sinceMs: nowMs - lateMs, lastMs: nowMs};
    this.#history = {count: count + 1, worstMs: Math.max(worstMs, lateMs), ...times};
    this.#isDraining = true;
  }

  /** `sequence` is the last heartbeat that was sent. */
  noteDrained(end: {readonly graceEndsMs: number; readonly sequence: number}): void {
    this.#isDraining = false;
    this.#graceEndsMs = end.graceEndsMs;
    this.#sequence = end.sequence;
  }

  endGrace(nowMs: number): void {
    this.#graceEndsMs = nowMs;
  }

  check(sentSequence: number): void {
    assert(this.#sequence <= sentSequence, 'a stall has ended after a heartbeat that was not sent');
  }

  copy(): Stall {
    const copy = new Stall();
    copy.#history = this.#history;
    copy.#isDraining = this.#isDraining;
    copy.#graceEndsMs = this.#graceEndsMs;
    copy.#sequence = this.#sequence;
    return copy;
  }
}
