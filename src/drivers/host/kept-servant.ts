/**
 * Runs a helper process, and starts it again whenever it ends. Each pause before a new start is
 * twice as long as the previous one, up to a limit.
 */

import {attempt} from './faults.ts';
import {startServant, type Servant, type ServantOptions} from './start-servant.ts';

export interface KeptOptions extends Omit<ServantOptions, 'onText' | 'onEnd'> {
  /**
   * Called each time the process is started. Returns a callback that receives the process's output.
   */
  readonly onStart: (servant: Servant) => (text: string) => void;
  /** Called when the process has exited. `how` is the reason, and `pauseMs` the restart delay. */
  readonly onEnd: (how: string, pauseMs: number) => void;
}

const pausesMs = [250, 30_000] as const;
/** If the process ran for more than this many ms, the restart delay is reset to its minimum. */
const wellMs = 60_000;

export class KeptServant {
  readonly #options: KeptOptions;
  #servant: Servant | null = null;
  #timer: NodeJS.Timeout | null = null;
  #pauseMs = pausesMs[0] / 2;
  #closed = false;

  constructor(options: KeptOptions) {
    this.#options = options;
    this.#start();
  }

  get pid(): number | null {
    return this.#servant?.pid ?? null;
  }

  /** Sends text to the process. The text is lost if the process is not running. */
  tell(text: string): void {
    this.#servant?.tell(text);
  }

  /** Kills the helper process, which is then restarted. Call this if its output is invalid. */
  refuse(why: string): void {
    this.#servant?.kill();
    this.#ended(why, performance.now());
  }

  close(): void {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#servant?.kill();
    this.#servant = null;
  }

  #start(): void {
    const startedMs = performance.now();
    const {onStart, onEnd: _, ...order} = this.#options;
    attempt(
      'starting a process',
      () => {
        let take: (text: string) => void = () => undefined;
        const servant = startServant({
          ...order,
          onText: (text) =>
            attempt(
              'reading the output of a helper process',
              () => take(text),
              (why) => this.refuse(why),
            ),
          onEnd: (how) => this.#ended(how, startedMs),
        });
        this.#servant = servant;
        take = onStart(servant);
      },
      (why) => this.#ended(why, startedMs),
    );
  }

  #ended(how: string, startedMs: number): void {
    if (this.#closed) return;
    this.#servant = null;
    const wasWell = performance.now() - startedMs > wellMs;
    this.#pauseMs = wasWell ? pausesMs[0] : Math.min(2 * this.#pauseMs, pausesMs[1]);
    this.#timer = setTimeout(() => this.#start(), this.#pauseMs);
    this.#options.onEnd(how, this.#pauseMs);
  }
}
