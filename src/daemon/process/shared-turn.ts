/**
 * Runs a function for several callers, one run at a time. A caller that arrives during a run gets
 * the result of the next run, because the current one may have missed the caller's change. All
 * callers that arrive during one run share the next one.
 */
export class SharedTurn<Value> {
  readonly #work: (asker: string) => Promise<Value>;
  #last: Promise<unknown> = Promise.resolve();
  /** The next run, which has not begun yet. */
  #next: Promise<Value> | null = null;

  constructor(work: (asker: string) => Promise<Value>) {
    this.#work = work;
  }

  /**
   * Requests a new run and resolves with its result. `asker` names the caller. If several callers
   * share the run, only the first caller's name is passed to the function.
   */
  take(asker: string): Promise<Value> {
    this.#next ??= this.#last.then(() => {
      this.#next = null;
      const turn = this.#work(asker);
      this.#last = turn.catch(() => undefined); // The callers of this run get the error.
      return turn;
    });
    return this.#next;
  }
}
