/** Tells the engine the local time, while a service has a `failback_window`. */

import type {ClusterConfig} from '../../config/types.ts';
import type {Input} from '../../engine/index.ts';

/** After a step of the clock, or when summer time begins, a window is wrong for so long at most. */
const everyMs = 10_000;

export class LocalTime {
  readonly #give: (input: Input) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(give: (input: Input) => void) {
    this.#give = give;
  }

  apply({services}: ClusterConfig): void {
    this.close();
    if (services.every(({failback}) => failback?.window === undefined)) return;
    this.#timer = setInterval(() => this.#tell(), everyMs).unref();
    this.#tell();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tell(): void {
    const now = new Date();
    this.#give({type: 'local-time', localMs: now.getTime() - now.getTimezoneOffset() * 60_000});
  }
}
