/**
 * Simulates the "early probes" of src/failover/io. Before the daemon starts a resource, it probes
 * the resource. To save time, it runs this probe early, in parallel with writing the start decision
 * to the journal.
 */

import type {PlanId, ProbeOutcome} from '../failover/types.ts';
import type {Life} from './life.ts';
import {drive, wait} from './work.ts';
import type {Work} from './work.ts';

/** A result stays valid for this many ms after its probe began. */
const freshMs = 500;
/** Maximum number of early probes at the same time. */
const aheadMax = 4;

export interface Ahead {
  /** The result, or null if the probe takes too long. */
  answer(): Work<ProbeOutcome | null>;
}

interface Look {
  readonly begunMs: number;
  seen: ProbeOutcome | null;
  tell: (() => void) | null;
}

export class SimEarlyProbes {
  readonly #life: Life;
  readonly #ahead = new Map<PlanId, Look>();
  #runningCount = 0;

  constructor(life: Life) {
    this.#life = life;
  }

  begin(plan: PlanId, work: () => Work<ProbeOutcome>): void {
    if (this.#runningCount >= aheadMax || this.#ahead.has(plan)) return;
    for (const [id, one] of this.#ahead) if (this.#restMs(one) <= 0) this.#ahead.delete(id);
    if (this.#ahead.size >= aheadMax) return;
    const one: Look = {begunMs: this.#life.nowMs(), seen: null, tell: null};
    this.#ahead.set(plan, one);
    this.#runningCount += 1;
    drive(work(), (seen) => {
      this.#runningCount -= 1;
      one.seen = seen;
      one.tell?.();
    });
  }

  /**
   * Returns the probe that was run ahead of time for the start `plan`, and forgets it so that it is
   * used only once. Null if there is no such probe, or if the probe is too old.
   */
  take(plan: PlanId): Ahead | null {
    const one = this.#ahead.get(plan);
    this.#ahead.delete(plan);
    if (one === undefined || this.#restMs(one) <= 0) return null;
    return {answer: () => this.#answer(one)};
  }

  /** Call this if a start was cancelled. Its early probe is then not used. */
  forget(plan: PlanId): void {
    this.#ahead.delete(plan);
  }

  *#answer(one: Look): Work<ProbeOutcome | null> {
    if (one.seen !== null) return one.seen;
    return yield* wait<ProbeOutcome | null>((resume) => {
      let open = true;
      const settle = (seen: ProbeOutcome | null): void => {
        if (!open) return;
        open = false;
        resume(seen);
      };
      one.tell = () => settle(one.seen);
      this.#life.later(this.#restMs(one), () => settle(null));
    });
  }

  #restMs(one: Look): number {
    return freshMs - (this.#life.nowMs() - one.begunMs);
  }
}
