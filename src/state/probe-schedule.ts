/**
 * Schedules the full probes of a service, which check whether each of its resources is up. The
 * periodic health checks of single resources are scheduled separately.
 */

import {assert} from '../base/common/assert.ts';

/** A request for another probe after the running one. See `follow`. */
type Wish = 'whole' | 'repeat' | 'discard';

/** When one service is probed next, and whether a probe is running. */
export class ProbeSchedule {
  #dueMs: number | null = null;
  #isRunning = false;
  #wishes = new Set<Wish>();

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** When the next probe is due. Infinity if none is planned. */
  get dueMs(): number {
    return this.#dueMs ?? Infinity;
  }

  get isPlanned(): boolean {
    return this.#dueMs !== null;
  }

  /** Sets the time of the next probe. Null cancels it. */
  planAt(atMs: number | null): void {
    this.#dueMs = atMs;
  }

  /** Brings the next probe forward to `atMs`, unless it is due sooner. */
  planBy(atMs: number): void {
    this.#dueMs = Math.min(this.dueMs, atMs);
  }

  /** Records that a probe has started. */
  begin(): void {
    this.#isRunning = true;
  }

  /**
   * Requests another probe after the one that is running. Returns false, and does nothing, if none
   * is running. `wish` is one of:
   * - `whole`: probe again only if the running probe omits some resources.
   * - `repeat`: probe again in any case.
   * - `discard`: probe again, and do not use the result of the running probe.
   */
  follow(wish: Wish): boolean {
    if (this.#isRunning) this.#wishes.add(wish);
    return this.#isRunning;
  }

  /**
   * Ends the running probe. `isWhole` says whether it covered all resources. In the result, `isOld`
   * means that the probe's findings may be used but another probe must follow. `isVoid` means that
   * they must be discarded, and another probe must follow.
   */
  end(isWhole: boolean): {readonly isOld: boolean; readonly isVoid: boolean} {
    const isOld = this.#wishes.has('repeat') || (this.#wishes.has('whole') && !isWhole);
    const isVoid = this.#wishes.has('discard');
    this.#isRunning = false;
    this.#wishes.clear();
    return {isOld, isVoid};
  }

  /** Asserts that a follow-up probe is requested only while a probe is running. */
  check(): void {
    assert(this.#isRunning || this.#wishes.size === 0, 'a probe is to follow one that has ended');
  }

  /** Returns an independent copy of this object. */
  copy(): ProbeSchedule {
    const copy = new ProbeSchedule();
    copy.#dueMs = this.#dueMs;
    copy.#isRunning = this.#isRunning;
    copy.#wishes = new Set(this.#wishes);
    return copy;
  }
}
