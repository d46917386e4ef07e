/** What the end of this node's lease has meant for one service. */

import {assert} from '../base/common/assert.ts';
import type {Cause} from '../base/common/words.ts';

/** A lease that is lost again within this many dead times is flapping. */
const flappingDeads = 60;
/** A flapping lease must hold for this many dead times before the next automatic start. */
const steadyDeads = 4;

/** `endMs` is the deadline that has passed. `endedBy`: the guard has killed the processes since. */
export interface Suspension {
  readonly endMs: number;
  readonly endedBy: Cause | null;
  /** Set if the guard is to kill the processes, although no stop runs. */
  readonly givenUpBy?: Cause;
}

export class LeaseHold {
  #isLost = false;
  /** When the service was last stopped for lack of a lease. Never in the future. */
  #stoppedMs: number | null = null;
  /** When a flapping lease was last missing. Never in the future, and only after such a stop. */
  #missingMs: number | null = null;
  #isSpared: boolean;
  #suspension: Suspension | null;

  constructor(saved: Pick<LeaseHold, 'isSpared' | 'suspension'>) {
    this.#isSpared = saved.isSpared;
    this.#suspension = saved.suspension;
  }

  /**
   * True if the lease has ended while the daemon was stalled. Another node may have taken over in
   * that gap, so the service must be stopped even if the lease has been renewed since.
   */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** True if the service outlives the lease, because the others know that this node is frozen. */
  get isSpared(): boolean {
    return this.#isSpared;
  }

  /** Set while the guard has suspended the service. */
  get suspension(): Suspension | null {
    return this.#suspension;
  }

  /** The earliest time for an automatic start. */
  steadyAtMs(deadMs: number): number {
    return (this.#missingMs ?? -Infinity) + steadyDeads * deadMs;
  }

  noteLost(isLost: boolean): void {
    this.#isLost = isLost;
  }

  /** Call this when the daemon stops the service, because its lease runs out. */
  noteStopped({nowMs, deadMs}: {readonly nowMs: number; readonly deadMs: number}): void {
    if (nowMs - (this.#stoppedMs ?? -Infinity) < flappingDeads * deadMs) this.#missingMs = nowMs;
    this.#stoppedMs = nowMs;
  }

  /** Call this when a start was refused for lack of a lease. */
  noteMissing(nowMs: number): void {
    if (this.#missingMs !== null) this.#missingMs = nowMs;
  }

  /** Ends the wait for a steady lease. */
  trust(): void {
    this.#missingMs = null;
  }

  spare(isSpared: boolean): void {
    this.#isSpared = isSpared;
  }

  suspend(endMs: number): void {
    this.#suspension = {endMs, endedBy: null};
  }

  giveUp(givenUpBy: Cause): void {
    this.#suspension &&= {...this.#suspension, givenUpBy};
  }

  noteKilled(endedBy: Cause): void {
    this.#suspension &&= {...this.#suspension, endedBy};
  }

  endSuspension(): void {
    this.#suspension = null;
  }

  check(nowMs: number): void {
    assert(this.#missingMs === null || this.#stoppedMs !== null, 'a lease flaps without a stop');
    assert(
      Math.max(this.#stoppedMs ?? nowMs, this.#missingMs ?? nowMs) <= nowMs,
      'a lease was lost in the future',
    );
  }

  copy(): LeaseHold {
    const copy = new LeaseHold(this);
    copy.#isLost = this.#isLost;
    copy.#stoppedMs = this.#stoppedMs;
    copy.#missingMs = this.#missingMs;
    return copy;
  }
}
