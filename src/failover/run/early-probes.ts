/**
 * Speeds up a start by probing its first resource while the decision is still being written to
 * disk. This is safe, because a probe changes nothing. The result is used only if it is recent and
 * not "up". Otherwise the resource is probed again.
 */

import {Task, type Timers, type Work} from '../../base/common/work.ts';
import type {PlanId, ProbeOutcome} from '../types.ts';

/** The maximum age of a usable result, ms. The age counts from the beginning of the probe. */
const freshMs = 500;
/**
 * Maximum number of early probes at once. The limit is low, because early probes save no time when
 * many services start together.
 */
const aheadMax = 4;

interface Ahead {
  readonly seen: Task<ProbeOutcome>;
  readonly begunMs: number;
}

export class EarlyProbes {
  readonly #timers: Timers;
  readonly #ahead = new Map<PlanId, Ahead>();
  readonly #running = new Set<Task<ProbeOutcome>>();
  readonly #controller = new AbortController();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Begins an early probe, unless too many are already running. `look` never throws. */
  begin(plan: PlanId, look: (signal: AbortSignal) => Work<ProbeOutcome>): void {
    const {signal} = this.#controller;
    if (this.#running.size >= aheadMax || signal.aborted || this.#ahead.has(plan)) return;
    // Removes old results that were never used, for example because the start could not be recorded
    // and did not run.
    for (const [id, one] of this.#ahead) if (this.#restMs(one) <= 0) this.#ahead.delete(id);
    if (this.#ahead.size >= aheadMax) return;
    const seen = new Task(this.#timers, look(signal));
    this.#running.add(seen);
    seen.onEnd(() => this.#running.delete(seen));
    this.#ahead.set(plan, {seen, begunMs: this.#timers.nowMs()});
  }

  /**
   * Returns the result of the early probe, but only once. Null if there was no early probe, or if
   * it took too long.
   */
  take(plan: PlanId): Work<ProbeOutcome | null> | null {
    const one = this.#ahead.get(plan);
    this.#ahead.delete(plan);
    if (one === undefined || this.#restMs(one) <= 0) return null;
    return one.seen.within(this.#restMs(one), () => null);
  }

  /** Call this when the start is cancelled. */
  forget(plan: PlanId): void {
    this.#ahead.delete(plan);
  }

  /** Ends the running probes, and waits until all their processes have ended. */
  *close(): Work<void> {
    this.#controller.abort();
    this.#ahead.clear();
    for (const seen of this.#running) yield* seen.result();
  }

  #restMs(one: Ahead): number {
    return freshMs - (this.#timers.nowMs() - one.begunMs);
  }
}
