/**
 * Speeds up a start by probing its first resource while the decision is still being written to
 * disk. This is safe, because a probe changes nothing. The result is used only if it is recent and
 * not "up". Otherwise the resource is probed again.
 */

import type {PlanId, ProbeOutcome} from '../types.ts';

/** The maximum age of a usable result, ms. The age counts from the beginning of the probe. */
const freshMs = 500;
/**
 * Maximum number of early probes at once. The limit is low, because early probes save no time when
 * many services start together.
 */
const aheadMax = 4;

type LookNow = (signal: AbortSignal) => Promise<ProbeOutcome>;

interface Ahead {
  readonly seen: Promise<ProbeOutcome>;
  readonly begunMs: number;
}

export class EarlyProbes {
  readonly #ahead = new Map<PlanId, Ahead>();
  readonly #running = new Set<Promise<ProbeOutcome>>();
  readonly #controller = new AbortController();

  /** Begins an early probe, unless too many are already running. `look` never rejects. */
  begin(plan: PlanId, look: LookNow): void {
    const {signal} = this.#controller;
    if (this.#running.size >= aheadMax || signal.aborted || this.#ahead.has(plan)) return;
    // Removes old results that were never used, for example because the start could not be recorded
    // and did not run.
    for (const [id, one] of this.#ahead) if (restMs(one) <= 0) this.#ahead.delete(id);
    if (this.#ahead.size >= aheadMax) return;
    const seen = look(signal).finally(() => this.#running.delete(seen));
    this.#running.add(seen);
    this.#ahead.set(plan, {seen, begunMs: performance.now()});
  }

  /**
   * Returns the result of the early probe, but only once. Null if there was no early probe, or if
   * it took too long.
   */
  take(plan: PlanId): Promise<ProbeOutcome | null> | null {
    const one = this.#ahead.get(plan);
    this.#ahead.delete(plan);
    if (one === undefined || restMs(one) <= 0) return null;
    return withinRest(one);
  }

  /** Call this when the start is cancelled. */
  forget(plan: PlanId): void {
    this.#ahead.delete(plan);
  }

  /** Ends the running probes. Resolves when all their processes have ended. */
  async close(): Promise<void> {
    this.#controller.abort();
    this.#ahead.clear();
    await Promise.all(this.#running);
  }
}

async function withinRest(one: Ahead): Promise<ProbeOutcome | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), restMs(one));
  });
  const seen = await Promise.race([one.seen, late]);
  clearTimeout(timer);
  return seen;
}

function restMs(one: Ahead): number {
  return freshMs - (performance.now() - one.begunMs);
}
