/**
 * Coroutines for work that takes time, in the daemon and in the simulator alike. They are
 * generators, and `yield*` plays the role of `await`. Promises would not do, because the simulator
 * runs synchronously, by its own clock.
 */

import {messageOf} from './result.ts';

/** The clock and the timers of the process in which work runs. */
export interface Timers {
  /** The monotonic clock. */
  nowMs(): number;
  /** Calls `run` after `ms`. Returns a function that cancels this. */
  later(ms: number, run: () => void): () => void;
  /** Calls `run` when the code that is running now has returned, before any timer or event. */
  soon(run: () => void): void;
}

export interface Runtime extends Timers {
  /** Reports an unexpected error that was caught. `place` says what was running. */
  onFault(place: string, error: unknown): void;
}

/** Begins an operation, such as a timer, and calls `resume` when it has ended. */
type Arm = (resume: (value: unknown) => void) => void;

export type Work<Value> = Generator<Arm, Value, unknown>;

type End<Value> = {readonly value: Value} | {readonly error: unknown};

/** Waits for the first call of `resume`, and returns its value. Further calls are ignored. */
export function* wait<Value>(arm: (resume: (value: Value) => void) => void): Work<Value> {
  return (yield arm) as Value;
}

/** Waits for `ms`, or until `signal` fires. */
export function* sleep(timers: Timers, ms: number, signal?: AbortSignal): Work<void> {
  if (signal?.aborted === true) return;
  const end = yield* wait<() => void>((resume) => {
    const wake = (): void =>
      resume(() => {
        cancel();
        signal?.removeEventListener('abort', wake);
      });
    const cancel = timers.later(ms, wake);
    signal?.addEventListener('abort', wake);
  });
  end();
}

/** Runs `work` to its end, and calls `done` with its result. An error of `work` is thrown. */
export function drive<Value>(
  timers: Timers,
  work: Work<Value>,
  done: (value: Value) => void,
): void {
  begin(timers, work, (end) => done(valueOf(end)));
}

/** Runs `work` up to its first wait. After each wait it continues `soon`, as after an `await`. */
function begin<Value>(timers: Timers, work: Work<Value>, done: (end: End<Value>) => void): void {
  const advance = (given: End<unknown>): void => {
    let next: IteratorResult<Arm, Value>;
    try {
      next = 'error' in given ? work.throw(given.error) : work.next(given.value);
    } catch (error) {
      done({error});
      return;
    }
    if (next.done === true) done({value: next.value});
    else arm(next.value);
  };
  const arm = (operation: Arm): void => {
    let isOpen = true;
    const goOn = (end: End<unknown>): void => {
      if (isOpen) timers.soon(() => advance(end));
      isOpen = false;
    };
    try {
      operation((value) => goOn({value}));
    } catch (error) {
      goOn({error});
    }
  };
  advance({value: undefined});
}

function valueOf<Value>(end: End<Value>): Value {
  if ('error' in end) throw end.error;
  return end.value;
}

/** Work that runs by itself from now on. Any number of others can wait for its result. */
export class Task<Value> {
  readonly #timers: Timers;
  readonly #waiting: ((end: End<Value>) => void)[] = [];
  #end: End<Value> | null = null;

  constructor(timers: Timers, work: Work<Value>) {
    this.#timers = timers;
    begin(timers, work, (end) => {
      this.#end = end;
      for (const resume of this.#waiting.splice(0)) resume(end);
    });
  }

  get hasEnded(): boolean {
    return this.#end !== null;
  }

  /** Calls `run` when the work has ended, or at once if it has. */
  onEnd(run: () => void): void {
    if (this.#end === null) this.#waiting.push(run);
    else run();
  }

  /** Waits for the result. Throws the error of the work, if it threw one. */
  *result(): Work<Value> {
    return valueOf(this.#end ?? (yield* wait<End<Value>>((resume) => this.#waiting.push(resume))));
  }

  /** Like `result`, but after `ms` it returns what `late` says. The work then still goes on. */
  *within<Late>(ms: number, late: () => Late): Work<Value | Late> {
    if (this.#end !== null) return valueOf(this.#end);
    let cancel: (() => void) | undefined;
    const end = yield* wait<End<Value> | null>((resume) => {
      this.#waiting.push(resume);
      cancel = this.#timers.later(ms, () => resume(null));
    });
    cancel?.();
    return end === null ? late() : valueOf(end);
  }
}

/** Runs all at the same time, and returns their results in order. */
export function* all<Value>(timers: Timers, works: readonly Work<Value>[]): Work<Value[]> {
  if (works.length === 1) return [yield* works[0]!];
  const values: Value[] = [];
  for (const task of works.map((work) => new Task(timers, work))) values.push(yield* task.result());
  return values;
}

/** Returns the result of `work`. If it throws, reports that and asks `otherwise`. */
export function* caught<Value>(
  runtime: Runtime,
  place: string,
  work: () => Work<Value>,
  otherwise: (why: string) => Value,
): Work<Value> {
  try {
    return yield* work();
  } catch (error) {
    runtime.onFault(place, error);
    return otherwise(whyOf(place, error));
  }
}

export function whyOf(place: string, error: unknown): string {
  return `${place} failed: ${messageOf(error)}`;
}

/** Waits for a promise. The simulator can not run work that does this. */
export function* awaited<Value>(promise: Promise<Value>): Work<Value> {
  const end = yield* wait<End<Value>>((resume) => {
    promise.then(
      (value) => resume({value}),
      (error: unknown) => resume({error}),
    );
  });
  return valueOf(end);
}

/** Runs `work` for a caller that uses promises. */
export async function promised<Value>(timers: Timers, work: Work<Value>): Promise<Value> {
  return valueOf(await new Promise<End<Value>>((resolve) => begin(timers, work, resolve)));
}
