import {wait, type Work} from '../base/common/work.ts';

/**
 * Blocks all starts after a stall, until the daemon has read all waiting messages
 * (docs/reference/rules.md). A start that was decided before the stall may be wrong now. So the
 * engine checks each waiting start again, and lets it continue or cancels it.
 */
export class StartGate {
  readonly #waiting: (() => void)[] = [];
  #isShut = false;
  #turn = 0;

  get isShut(): boolean {
    return this.#isShut;
  }

  /**
   * Blocks all starts after a stall, and returns a function that allows them again. The returned
   * function does nothing if a later stall has called `shut` again.
   */
  shut(): () => void {
    this.#isShut = true;
    this.#turn += 1;
    const turn = this.#turn;
    return () => {
      if (turn === this.#turn) this.open();
    };
  }

  open(): void {
    this.#isShut = false;
    for (const goOn of this.#waiting.splice(0)) goOn();
  }

  /** Waits until starts are allowed. It checks again, because a new stall may have come since. */
  *pass(): Work<void> {
    while (this.#isShut) yield* wait<void>((resume) => this.#waiting.push(resume));
  }
}
