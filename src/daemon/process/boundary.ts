/**
 * Handles all unexpected errors in this process.
 *
 * The daemon normally keeps running, because services depend on it. Errors are counted per code
 * location, and repeated ones are logged only now and then.
 *
 * An error in the engine is the exception: the engine's state may be corrupt, so the process exits.
 * The services keep running, and the restarted daemon probes them.
 */

import {onFault, type Fault} from '../../base/host/faults.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {CoreFault} from './core-fault.ts';
import type {Log} from '../log/log.ts';

/** Errors are logged for at most this many places in the code. */
const placesMax = 256;

export class Boundary {
  readonly #log: Pick<Log, 'error'>;
  readonly #exit: (code: number) => void;
  /** Number of errors by their place in the code. */
  readonly #counts = new Map<string, number>();
  #faultCount = 0;

  constructor(log: Pick<Log, 'error'>, exit: (code: number) => void) {
    this.#log = log;
    this.#exit = exit;
  }

  /** Number of unexpected errors since the start. The daemon has continued after each of them. */
  get faultCount(): number {
    return this.#faultCount;
  }

  /**
   * Installs the handlers for uncaught errors. Until this is called, any uncaught error ends the
   * process. So call it before any service can run.
   */
  take(): void {
    onFault((fault) => this.#note(fault));
    const stray = (error: unknown): void => {
      if (error instanceof CoreFault) this.end(error.cause);
      else this.#note({place: 'a background operation', error});
    };
    for (const event of ['uncaughtException', 'unhandledRejection']) {
      process.removeAllListeners(event).on(event, stray);
    }
  }

  /** Ends the process. The services continue to run. */
  end(error: unknown): void {
    this.#log.error(`defect: ${textOf(error)}`);
    this.#exit(exitCodes.failed);
  }

  /** For each place in the code, logs the first, the tenth, the hundredth error, and so on. */
  #note({place, error}: Fault): void {
    this.#faultCount += 1;
    const text = textOf(error);
    // Group errors by stack location, not by message, because a message may contain varying
    // numbers.
    const key = `${place} ${/^\s+at .*$/m.exec(text)?.[0] ?? text.slice(0, 200)}`;
    if (!this.#counts.has(key) && this.#counts.size >= placesMax) return;
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    if (!Number.isInteger(Math.log10(count))) return;
    const times = count === 1 ? '' : ` ${count} times so far`;
    try {
      this.#log.error(`${place} failed${times}, but this daemon continues: ${text}`);
    } catch {
      // The log itself has failed, so this can not be reported.
    }
  }
}

function textOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
