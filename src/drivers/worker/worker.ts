/** One life of the worker process, as the daemon sees it. It is killed if it hangs or idles. */

import {randomUUID} from 'node:crypto';
import {markName} from '../../base/host/action-records.ts';
import {attempt} from '../../base/host/faults.ts';
import {programUrl, startHelper, type Helper} from '../../base/host/start-helper.ts';
import {lineOf, readLines, type FromWorker, type News, type ToWorker} from './wire.ts';

export interface Listener {
  readonly signal: AbortSignal;
  /** The time until the outcome is overdue, ms. */
  leftMs: number;
  hear(news: News): void;
  lost(why: string): void;
}

/** Time is counted in looks, because a stall of the daemon is not the worker's fault. */
const lookMs = 1_000;
/** How long the worker may be silent, ms. A stop waits for a cancelled run. */
const silentMsMax = {starting: 120_000, running: 30_000, cancelled: 4_000};
const idleMsMax = 600_000;

export class Worker {
  /** It has a mark like an action. So has a child of it whose program has not begun yet. */
  readonly mark = randomUUID();
  readonly runs = new Map<number, Listener>();
  /** Resolves with null when it takes orders, or with why it never will. */
  readonly ready: Promise<string | null>;
  readonly #ready = Promise.withResolvers<string | null>();
  readonly #helper: Helper;
  readonly #timer: NodeJS.Timeout;
  readonly #onEnd: (why: string | null) => void;
  #state: 'starting' | 'running' | 'over' = 'starting';
  #silentMs = 0;
  #idleMs = 0;

  /** `onEnd` gets null if the worker was no longer needed. */
  constructor(onEnd: (why: string | null) => void) {
    this.#onEnd = onEnd;
    this.ready = this.#ready.promise;
    const take = readLines((message) => {
      const news = message as FromWorker;
      this.#idleMs = 0;
      this.runs.get(news.run)?.hear(news);
    });
    this.#helper = startHelper({
      script: programUrl(new URL('../worker-process.js', import.meta.url)),
      flags: ['--max-old-space-size=768', '--max-semi-space-size=2', '--disable-sigusr1'],
      argument: `${process.pid}`,
      environment: {[markName]: this.mark},
      onText: (text) => {
        this.#silentMs = 0;
        this.#state = 'running';
        this.#ready.resolve(null);
        attempt('hearing the worker', () => take(text), this.#end);
      },
      onEnd: this.#end,
    });
    this.#timer = setInterval(() => this.#look(), lookMs).unref();
    process.on('exit', this.#kill);
  }

  tell(message: ToWorker): void {
    if (this.#state !== 'over') this.#helper.tell(lineOf(message));
  }

  #look(): void {
    if (this.#state === 'over') return;
    const runs = [...this.runs.values()];
    this.#silentMs += lookMs;
    this.#idleMs = runs.length === 0 ? this.#idleMs + lookMs : 0;
    for (const one of runs) one.leftMs -= lookMs;
    const state = runs.some(({signal}) => signal.aborted) ? 'cancelled' : this.#state;
    const hangs = this.#silentMs >= silentMsMax[state] || runs.some(({leftMs}) => leftMs < 0);
    if (hangs) this.#end('it hung, and was killed');
    else if (this.#idleMs >= idleMsMax) this.#end(null);
  }

  readonly #kill = (): void => this.#helper.kill();

  readonly #end = (why: string | null): void => {
    this.#state = 'over';
    this.#kill();
    clearInterval(this.#timer);
    process.off('exit', this.#kill);
    this.#onEnd(why);
    this.#ready.resolve(why);
    if (why !== null) for (const one of this.runs.values()) one.lost(why);
  };
}
