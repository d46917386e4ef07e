/** When all resources of a service are probed. Regular checks have their own times. */

import {assert} from '../base/common/assert.ts';

type Wish = 'whole' | 'repeat' | 'discard';

export class ProbeSchedule {
  #dueMs: number | null = null;
  #isRunning = false;
  #wishes = new Set<Wish>();

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Infinity if no probe is planned. */
  get dueMs(): number {
    return this.#dueMs ?? Infinity;
  }

  get isPlanned(): boolean {
    return this.#dueMs !== null;
  }

  /** Replaces the time of the next probe. Null plans none. */
  planAt(atMs: number | null): void {
    this.#dueMs = atMs;
  }

  /** Brings the next probe forward to `atMs`, unless it is due sooner. */
  planBy(atMs: number): void {
    this.#dueMs = Math.min(this.dueMs, atMs);
  }

  begin(): void {
    this.#isRunning = true;
  }

  /**
   * Asks for a probe after the one that runs: `whole` only if that leaves resources out, `repeat`
   * in any case, `discard` in place of its result. Returns false, and does nothing, if none runs.
   */
  follow(wish: Wish): boolean {
    if (this.#isRunning) this.#wishes.add(wish);
    return this.#isRunning;
  }

  /** Another probe must follow if the result is old or void. A void result must not be used. */
  end(isWhole: boolean): {readonly isOld: boolean; readonly isVoid: boolean} {
    const isOld = this.#wishes.has('repeat') || (this.#wishes.has('whole') && !isWhole);
    const isVoid = this.#wishes.has('discard');
    this.#isRunning = false;
    this.#wishes.clear();
    return {isOld, isVoid};
  }

  check(): void {
    assert(this.#isRunning || this.#wishes.size === 0, 'a probe is to follow one that has ended');
  }

  copy(): ProbeSchedule {
    const copy = new ProbeSchedule();
    copy.#dueMs = this.#dueMs;
    copy.#isRunning = this.#isRunning;
    copy.#wishes = new Set(this.#wishes);
    return copy;
  }
}
