/** Long work that is divided into steps. The caller can do something else between two steps. */

export type Steps<Result> = Generator<unknown, Result, undefined>;

/** Runs all steps without a pause, and returns the result. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
