/** Collects the events that `ha monitor` shows, from the journals of all reachable nodes. */

import type {DaemonView} from '../../control/daemon-view.ts';
import {isEventRecord, type EventRecord} from '../../status/events.ts';
import {isPresent} from '../../status/model.ts';
import {ask} from '../ask-daemon/ask.ts';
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
    const all = [...this.#records.values()].flat();
    return all.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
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
        const found: EventRecord[] = [];
        const node = name === own ? null : name;
        const wish = {op: 'events', service: null, sinceSeq: 0, follow: false} as const;
        const answer = await ask(
          this.#invocation,
          {...wish, node, limit: recordsMax},
          {
            signal: this.#signal,
            onEvent: (record) => {
              if (isEventRecord(record)) found.push(record);
            },
          },
        );
        if (answer.ok && found.length > 0) this.#records.set(name, found);
      }),
    );
  }
}
