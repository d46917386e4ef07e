import {AssertionError} from './assert.ts';

interface Timer {
  readonly dueMs: number;
  readonly sequence: number;
  readonly run: () => void;
  cancelled: boolean;
}

/**
 * A clock for tests and simulations. Its time only changes when `runUntil` is called. Timers run in
 * the order of their times.
 */
export class VirtualClock {
  readonly #heap: Timer[] = [];
  #nowMs: number;
  #sequence = 0;

  constructor(startMs = 0) {
    this.#nowMs = startMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Runs `run` once at `dueMs`, or now if that time has passed. Returns a function that cancels the
   * timer.
   */
  at(dueMs: number, run: () => void): () => void {
    const timer: Timer = {
      dueMs: Math.max(dueMs, this.#nowMs),
      sequence: this.#sequence++,
      run,
      cancelled: false,
    };
    this.#push(timer);
    return () => {
      timer.cancelled = true;
    };
  }

  /**
   * Advances the clock to `endMs`, and runs all timers that become due. `onTimer` is called before
   * each timer, with the timer's due time and the number of pending timers. It may throw to abort
   * the run.
   */
  runUntil(endMs: number, onTimer?: (dueMs: number, waiting: number) => void): void {
    if (endMs < this.#nowMs) {
      throw new AssertionError(`clock: ${endMs} is before now ${this.#nowMs}`);
    }
    while (this.#heap.length > 0 && this.#heap[0]!.dueMs <= endMs) {
      onTimer?.(this.#heap[0]!.dueMs, this.#heap.length);
      this.runNext();
    }
    this.#nowMs = endMs;
  }

  /** Runs the next timer. Returns false if there is none. */
  runNext(): boolean {
    const timer = this.#pop();
    if (timer === undefined) return false;
    if (timer.cancelled) return true;
    this.#nowMs = timer.dueMs;
    timer.run();
    return true;
  }

  #push(timer: Timer): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(timer);
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (before(heap[parent]!, timer)) break;
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = timer;
  }

  #pop(): Timer | undefined {
    const heap = this.#heap;
    const top = heap[0];
    const last = heap.pop();
    if (top === undefined || last === undefined || heap.length === 0) return top;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child += 1;
      if (before(last, heap[child]!)) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = last;
    return top;
  }
}

function before(left: Timer, right: Timer): boolean {
  return left.dueMs < right.dueMs || (left.dueMs === right.dueMs && left.sequence < right.sequence);
}
