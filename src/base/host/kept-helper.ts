/**
 * Runs a helper process, and starts it again whenever it ends. Each pause before a new start is
 * twice as long as the previous one, up to a limit.
 */

import {attempt} from './faults.ts';
import {startHelper, type Helper, type HelperOptions} from './start-helper.ts';

export interface KeptOptions extends Omit<HelperOptions, 'onText' | 'onEnd'> {
  /**
   * Called each time the process is started. Returns a callback that receives the process's output.
   */
  readonly onStart: (helper: Helper) => (text: string) => void;
  /** Called when the process has exited. `how` is the reason, and `pauseMs` the restart delay. */
  readonly onEnd: (how: string, pauseMs: number) => void;
  /** Set if the process answers each empty line. It is then replaced if it hangs. */
  readonly hasPulse?: true;
}

const pausesMs = [250, 30_000] as const;
/** If the process ran for more than this many ms, the restart delay is reset to its minimum. */
const wellMs = 60_000;
const pulseMs = 5_000;
/**
 * A process hangs if it has missed this many pulses in a row. Pulses are counted, not time, because
 * a stall of the whole machine is not its fault.
 */
const missedMax = {starting: 24, running: 2};

export class KeptHelper {
  readonly #options: KeptOptions;
  #helper: Helper | null = null;
  #timer: NodeJS.Timeout | null = null;
  #pauseMs = pausesMs[0] / 2;
  #closed = false;
  #startedMs = 0;
  #pulse: NodeJS.Timeout | undefined;

  constructor(options: KeptOptions) {
    this.#options = options;
    this.#start();
  }

  get pid(): number | null {
    return this.#helper?.pid ?? null;
  }

  /** Sends text to the process. The text is lost if the process is not running. */
  tell(text: string): void {
    this.#helper?.tell(text);
  }

  /** Kills the helper process, which is then restarted. Call this if its output is invalid. */
  refuse(why: string): void {
    this.#helper?.kill();
    this.#ended(why);
  }

  /** Lets the process run on, but does not start it again. */
  release(): void {
    this.#closed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    clearInterval(this.#pulse);
  }

  close(): void {
    this.release();
    this.#helper?.kill();
    this.#helper = null;
  }

  #start(): void {
    this.#startedMs = performance.now();
    const {onStart, onEnd: _, hasPulse, ...order} = this.#options;
    let pulsesLeft = missedMax.starting;
    const look = (): void => {
      if (pulsesLeft === 0) return this.refuse('it hung, and was killed');
      pulsesLeft -= 1;
      this.tell('\n');
    };
    if (hasPulse) this.#pulse = setInterval(look, pulseMs);
    attempt(
      'starting a process',
      () => {
        let take: (text: string) => void = () => undefined;
        const helper = startHelper({
          ...order,
          onText: (text) => {
            pulsesLeft = missedMax.running;
            attempt(
              'reading the output of a helper process',
              () => take(text),
              (why) => this.refuse(why),
            );
          },
          onEnd: (how) => this.#ended(how),
        });
        this.#helper = helper;
        take = onStart(helper);
      },
      (why) => this.#ended(why),
    );
  }

  #ended(how: string): void {
    clearInterval(this.#pulse);
    if (this.#closed) return;
    this.#helper = null;
    const wasWell = performance.now() - this.#startedMs > wellMs;
    this.#pauseMs = wasWell ? pausesMs[0] : Math.min(2 * this.#pauseMs, pausesMs[1]);
    this.#timer = setTimeout(() => this.#start(), this.#pauseMs);
    this.#options.onEnd(how, this.#pauseMs);
  }
}
