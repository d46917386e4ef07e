/**
 * Coroutines for operations that take simulated time. They are written as generators, and
 * `yield* wait(arm)` plays the role of `await`.
 */

/** Starts an operation, such as a timer, and calls `resume` once when the operation completes. */
export type Arm = (resume: (value: unknown) => void) => void;

export type Work<Value> = Generator<Arm, Value, unknown>;

/** Waits until `resume` is called, and returns the value that was passed to it. */
export function* wait<Value>(arm: (resume: (value: Value) => void) => void): Work<Value> {
  return (yield arm) as Value;
}

/** Runs the generator `work` to its end. `done` is called with its result. */
export function drive<Value>(work: Work<Value>, done: (value: Value) => void): void {
  const advance = (value: unknown): void => {
    const next = work.next(value);
    if (next.done === true) done(next.value);
    else next.value(advance);
  };
  advance(undefined);
}
