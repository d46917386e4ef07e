/**
 * Counts the starts that occupy one of the runner's slots.
 *
 * The number of slots limits the load that many simultaneous starts put on a node. A start that has
 * been running for several seconds is usually waiting, for example for a file server that does not
 * respond. Such a slow start gives up its slot, so that it does not keep healthy services down
 * until its timeout. Only a limited number of starts can do that, in case the node is overloaded.
 */

import type {Timers} from '../../base/common/work.ts';
import type {PlanId} from '../types.ts';

/** A start counts as slow after this time, ms. */
const slowStartMs = 5_000;

export class StartSlots {
  readonly #timers: Timers;
  readonly #slowMax: number;
  readonly #onFree: () => void;
  /** The running starts, each with the function that cancels its timer. */
  readonly #running = new Map<PlanId, () => void>();
  readonly #slow = new Set<PlanId>();

  /** At most `slowMax` starts run without a slot. `onFree` is called when a start becomes slow. */
  constructor(timers: Timers, slowMax: number, onFree: () => void) {
    this.#timers = timers;
    this.#slowMax = slowMax;
    this.#onFree = onFree;
  }

  /** The number of starts that run without a slot. */
  get released(): number {
    return Math.min(this.#slow.size, this.#slowMax);
  }

  get occupied(): number {
    return this.#running.size - this.released;
  }

  take(id: PlanId): void {
    const cancel = this.#timers.later(slowStartMs, () => {
      this.#slow.add(id);
      this.#onFree();
    });
    this.#running.set(id, cancel);
  }

  /** Does nothing if the action holds no slot. */
  leave(id: PlanId): void {
    this.#running.get(id)?.();
    this.#running.delete(id);
    this.#slow.delete(id);
  }
}
