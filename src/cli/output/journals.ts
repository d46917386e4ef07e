/** Collects the events for `ha monitor` and `ha history` from all reachable nodes. */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isEventRecord, type EventRecord} from '../../operator/status/events.ts';
import {onOneClock} from '../../operator/status/history/one-clock.ts';
import {isPresent} from '../../operator/status/model.ts';
import {ask, type AskOptions} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';

/**
 * The maximum number of records that are read from each node. This is enough for a few busy hours.
 */
const recordsMax = 1_000;
const againMs = 10_000;

export class Journals {
  readonly #invocation: Invocation;
  readonly #signal: AbortSignal;
  readonly #records = new Map<string, readonly EventRecord[]>();
  #merged: readonly EventRecord[] = [];
  #isOld = true;
  #readMs = -Infinity;

  constructor(invocation: Invocation, signal: AbortSignal) {
    this.#invocation = invocation;
    this.#signal = signal;
  }

  /**
   * Marks the cached records as outdated, so that `refresh` reads the journals again. Call it after
   * each event.
   */
  outdate(): void {
    this.#isOld = true;
  }

  /**
   * All known records, ordered by time. If a node does not answer, its last known records are kept.
   */
  get records(): readonly EventRecord[] {
    return this.#merged;
  }

  /**
   * Reads the journals of all live nodes again, if `outdate` was called since the last read. Reads
   * at most once every 10 s. Never rejects.
   */
  async refresh({node: own, nodes}: DaemonView): Promise<void> {
    const nowMs = this.#invocation.world.wallMs();
    if (!this.#isOld || Math.abs(nowMs - this.#readMs) < againMs) return;
    this.#isOld = false;
    this.#readMs = nowMs;
    const present = nodes.filter(isPresent);
    await Promise.all(
      present.map(async ({name}) => {
        const wish = {node: name === own ? null : name, limit: recordsMax};
        const found = await askJournal(this.#invocation, wish, {signal: this.#signal});
        if (found === null || found.length === 0) return;
        this.#records.set(name, found);
        this.#merged = onOneClock([...this.#records.values()].flat(), own);
      }),
    );
  }
}

/** The newest records of one node. Null if they can not be read. */
export async function askJournal(
  invocation: Invocation,
  wish: {readonly node: NodeName | null; readonly limit: number},
  options: Pick<AskOptions, 'signal'>,
): Promise<readonly EventRecord[] | null> {
  const found: EventRecord[] = [];
  const onEvent = (record: unknown): void => {
    if (isEventRecord(record)) found.push(record);
  };
  const question = {op: 'events', service: null, sinceSeq: 0, follow: false, ...wish} as const;
  const answer = await ask(invocation, question, {...options, onEvent});
  return answer.ok && answer.value.exit === exitCodes.done ? found : null;
}
