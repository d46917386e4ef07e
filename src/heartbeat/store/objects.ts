/** Reads and replaces the objects of a store, with preconditions, deadlines and retries. */

import type {Timers, Work} from '../../base/common/work.ts';
import {retried, type Patience} from './pace.ts';
import {StoreFault} from './object-port.ts';
import type {ObjectPort, Matching, Precondition, Stored, Written} from './object-port.ts';

export interface Replacement extends Patience {
  readonly text: string;
  readonly matching: Matching;
  /** The version that the write replaces, or null if there is no such object yet. */
  readonly replaces: Stored | null;
  readonly beforeSending?: () => void;
}

/**
 * Without a precondition, nothing keeps a late write from replacing a newer one. So such a write
 * waits longer for its answer, and if none comes, the next writes do not count for a while.
 */
const unmatchedMs = {answer: 20_000, doubt: 60_000};

/** How often one write is tried if its precondition fails, as after a late write of this node. */
export const attemptsMax = 3;

export class Objects {
  readonly timers: Timers;
  /** The daemon reports a fault after `io`, but an answer within this time still counts. */
  readonly withinMs: number;
  readonly #port: ObjectPort;
  readonly #ioMs: number;
  /** When a write without a reliable precondition last ended with an unknown outcome. */
  #openMs = -Infinity;

  constructor(port: ObjectPort, ioMs: number) {
    this.timers = port.timers;
    this.withinMs = 3 * ioMs;
    this.#port = port;
    this.#ioMs = ioMs;
  }

  /** True while an earlier write could still arrive and replace a newer one. */
  get mayBeOvertaken(): boolean {
    return this.timers.nowMs() < this.#openMs + unmatchedMs.doubt;
  }

  get(name: string): Work<Stored | null> {
    const untilMs = this.timers.nowMs() + this.#ioMs;
    return retried(this.timers, {untilMs}, () => this.#port.get(name, this.withinMs));
  }

  *replace(name: string, replacement: Replacement): Work<Written> {
    const {matching: dialect, replaces} = replacement;
    const put = (precondition?: Precondition): Work<Written> =>
      retried(this.timers, replacement, () => this.#put(name, replacement, precondition));
    if (dialect === 'none') return yield* put();
    // A store would take an empty tag for no precondition at all.
    if (replaces?.tag === '' && dialect !== 'generation')
      throw new StoreFault(`${name} has no ETag: check for a proxy that answers for the store`);
    const written = yield* put({dialect, replaces});
    // Some stores implement If-Match, but not If-None-Match.
    return written === 'unknown' && replaces === null ? yield* put() : written;
  }

  *#put(
    name: string,
    {text, beforeSending}: Replacement,
    precondition?: Precondition,
  ): Work<Written> {
    // The test of the store does not show whether it obeys the precondition for a new object.
    const isMatched = Boolean(precondition?.replaces);
    const withinMs = isMatched ? this.withinMs : unmatchedMs.answer;
    const how = {
      withinMs,
      ...(precondition && {precondition}),
      ...(beforeSending && {beforeSending}),
    };
    try {
      return yield* this.#port.put(name, text, how);
    } catch (error) {
      if (!isMatched && error instanceof StoreFault && error.isOpen)
        this.#openMs = this.timers.nowMs();
      throw error;
    }
  }
}
