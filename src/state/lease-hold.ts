/**
 * Tracks how the loss of this node's lease has affected one service: whether the service must be
 * stopped, whether it is suspended, and whether the lease is flapping. The guard, a separate
 * process, suspends a service by pausing its processes when the lease expires.
 */

import {assert} from '../base/common/assert.ts';
import type {Cause} from '../base/common/words.ts';

/** A lease that is lost again within this many dead times (heartbeat timeouts) is flapping. */
const flapWindowDeadTimes = 60;
/** A flapping lease must be held for this many dead times before the next automatic start. */
const steadyDeadTimes = 4;

/** A suspension of the service by the guard. */
export interface Suspension {
  /** The lease deadline at which the suspension began. */
  readonly endMs: number;
  /** Why the guard has killed the suspended processes. Null if it has not. */
  readonly endedBy: Cause | null;
  /** Set if the guard must kill the processes, although no stop is running. */
  readonly givenUpBy?: Cause;
}

/** The effects of a lost lease on one service. */
export class LeaseHold {
  #isLost = false;
  /** When the service was last stopped for lack of a lease. Never in the future. */
  #stoppedMs: number | null = null;
  /**
   * When a flapping lease was last found missing. Never in the future, and only set if `#stoppedMs`
   * is set.
   */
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

  /**
   * True if the service may keep running without a lease, because the other nodes know that an
   * operator has frozen this node, and so will not take over.
   */
  get isSpared(): boolean {
    return this.#isSpared;
  }

  /** Set while the guard has suspended the service. */
  get suspension(): Suspension | null {
    return this.#suspension;
  }

  /** Returns the earliest time for an automatic start after the lease has been flapping. */
  steadyAtMs(deadMs: number): number {
    return (this.#missingMs ?? -Infinity) + steadyDeadTimes * deadMs;
  }

  noteLost(isLost: boolean): void {
    this.#isLost = isLost;
  }

  /**
   * Records that the daemon stops the service, or withdraws its announced start, because the lease
   * is about to expire. If that has happened recently before, the lease counts as flapping.
   */
  noteStopped({nowMs, deadMs}: {readonly nowMs: number; readonly deadMs: number}): void {
    if (nowMs - (this.#stoppedMs ?? -Infinity) < flapWindowDeadTimes * deadMs)
      this.#missingMs = nowMs;
    this.#stoppedMs = nowMs;
  }

  /**
   * Records that a start was refused for lack of a lease. If the lease is flapping, the wait for it
   * to become stable begins again.
   */
  noteMissing(nowMs: number): void {
    if (this.#missingMs !== null) this.#missingMs = nowMs;
  }

  /** Ends the wait for a flapping lease to become stable. */
  trust(): void {
    this.#missingMs = null;
  }

  /** Sets `isSpared`. */
  spare(isSpared: boolean): void {
    this.#isSpared = isSpared;
  }

  /** Records that the guard has suspended the service at the deadline `endMs`. */
  suspend(endMs: number): void {
    this.#suspension = {endMs, endedBy: null};
  }

  /** Records that the suspended service will not be resumed, so that the guard must kill it. */
  giveUp(givenUpBy: Cause): void {
    this.#suspension &&= {...this.#suspension, givenUpBy};
  }

  /** Records that the guard has killed the suspended processes. */
  noteKilled(endedBy: Cause): void {
    this.#suspension &&= {...this.#suspension, endedBy};
  }

  endSuspension(): void {
    this.#suspension = null;
  }

  /** Asserts that the recorded times are consistent, and not in the future. */
  check(nowMs: number): void {
    assert(this.#missingMs === null || this.#stoppedMs !== null, 'a lease flaps without a stop');
    assert(
      Math.max(this.#stoppedMs ?? nowMs, this.#missingMs ?? nowMs) <= nowMs,
      'a lease was lost in the future',
    );
  }

  /** Returns an independent copy of this object. */
  copy(): LeaseHold {
    const copy = new LeaseHold(this);
    copy.#isLost = this.#isLost;
    copy.#stoppedMs = this.#stoppedMs;
    copy.#missingMs = this.#missingMs;
    return copy;
  }
}
