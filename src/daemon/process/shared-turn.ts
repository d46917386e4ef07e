/**
 * Serializes calls of an async function, and merges calls that are waiting. All callers that arrive
 * during a run share one following run. They do not get the result of the current run, because that
 * run may have started too early to see their changes.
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
