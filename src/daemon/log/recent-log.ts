/**
 * Keeps the latest log lines of this node's services, for peers to poll. This lets an operator who
 * moves a service see both the stop on one node and the start on the other. Each request returns
 * the lines added since the previous one.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import type {LogRecord} from '../../operator/status/log-line.ts';

/**
 * The maximum number of lines kept for all services together. It is enough for one service start.
 */
const linesMax = 500;

export interface LogPart {
  /** The number of the newest line. The next request continues after it. */
  readonly last: number;
  readonly records: readonly LogRecord[];
}

export class RecentLog {
  readonly #lines: {readonly number: number; readonly record: LogRecord}[] = [];
  readonly #waiting = new Set<() => void>();
  #last = 0;

  add(record: LogRecord): void {
    this.#last += 1;
    this.#lines.push({number: this.#last, record});
    if (this.#lines.length > linesMax) this.#lines.shift();
    for (const look of this.#waiting) look();
  }

  /**
   * Returns the lines of a service whose numbers are higher than `number`. If there are none yet,
   * waits up to `withinMs` for one.
   */
  async after(service: ServiceName, number: number, withinMs: number): Promise<LogPart> {
    const now = (): LogPart => {
      const fresh = this.#lines.filter((one) => one.number > number);
      const records = fresh.map(({record}) => record).filter((one) => one.service === service);
      return {last: this.#last, records};
    };
    const first = now();
    if (first.records.length > 0 || withinMs === 0) return first;
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(look);
        resolve(now());
      };
      const timer = setTimeout(end, withinMs);
      const look = (): void => {
        if (now().records.length > 0) end();
      };
      this.#waiting.add(look);
    });
  }
}
