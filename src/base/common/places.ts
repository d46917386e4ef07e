import {wait, type Work} from './work.ts';

/**
 * Limits how many functions run at the same time. Further ones wait, and start in the order of
 * their calls.
 */
export class Places {
  readonly #waiting: (() => void)[] = [];
  #placesMax: number;
  #takenCount = 0;

  constructor(placesMax: number) {
    this.#placesMax = placesMax;
  }

  /** Changes the limit. Functions that are already running continue. */
  resize(placesMax: number): void {
    this.#placesMax = placesMax;
    this.#letIn();
  }

  /** Runs `work` as soon as the limit allows it. */
  async within<Value>(work: () => Promise<Value>): Promise<Value> {
    if (!this.#takeFree()) await new Promise<void>((resolve) => void this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      this.#leave();
    }
  }

  /** Like `within`, for a coroutine. */
  *during<Value>(work: Work<Value>): Work<Value> {
    if (!this.#takeFree()) yield* wait<void>((resume) => this.#waiting.push(resume));
    try {
      return yield* work;
    } finally {
      this.#leave();
    }
  }

  #takeFree(): boolean {
    if (this.#takenCount >= this.#placesMax) return false;
    this.#takenCount += 1;
    return true;
  }

  #leave(): void {
    this.#takenCount -= 1;
    this.#letIn();
  }

  /**
   * Wakes up waiting callers until the limit is reached. The slot is reserved here, before the
   * caller resumes, so that a newer call can not take the slot in between.
   */
  #letIn(): void {
    while (this.#takenCount < this.#placesMax && this.#waiting.length > 0) {
      this.#takenCount += 1;
      this.#waiting.shift()?.();
    }
  }
}
