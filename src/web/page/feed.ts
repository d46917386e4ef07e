/**
 * Updates the data that the page shows: the status, the journals of all nodes, and the replication
 * lag.
 */

import type {LagTrace} from '../../kernel/lag-trace.ts';
import {isEventRecord} from '../../status/events.ts';
import {ask, errorOf} from './ask.ts';
import {follow, type NumberedRecord} from './events.ts';
import type {Status} from './status.ts';

export interface Sight {
  /** The last status. Null before the first answer. */
  readonly status: Status | null;
  /** When the last status arrived, by the clock of the browser, ms. */
  readonly seenMs: number;
  /** Why there is no newer status. Null if the node answers. */
  readonly fault: string | null;
  readonly needsToken: boolean;
  /** The journals of all nodes that answered, sorted by time. */
  readonly records: readonly NumberedRecord[];
  /** Nodes whose journal could not be read. */
  readonly mute: readonly string[];
  readonly lags: readonly LagTrace[];
}

export const nothing: Sight = {
  status: null,
  seenMs: 0,
  fault: null,
  needsToken: false,
  records: [],
  mute: [],
  lags: [],
};

const statusMs = 2_000;
const leastMsMax = 4_000;
/** The polling interval while the browser tab is in the background. */
const hiddenMs = 30_000;
/**
 * After a new event, the page reloads the journals of the other nodes, but at most once in this
 * many ms.
 */
const othersMs = 5_000;
const lagsMs = 60_000;
const keptMax = 10_000;

export class Feed {
  readonly #show: (sight: Sight) => void;
  #sight = nothing;
  readonly #journals = new Map<string, readonly NumberedRecord[]>();
  /** True if another refresh was requested while a status request was already in progress. */
  #isWanted = false;
  #endPause: () => void = () => undefined;
  #othersAreOld = true;
  #othersReadMs = -Infinity;
  #lagsReadMs = -Infinity;

  constructor(show: (sight: Sight) => void) {
    this.#show = show;
  }

  start(): void {
    void this.#readStatus();
    void follow((records) => {
      this.#add(records);
      this.#othersAreOld = true;
      this.#wake();
    });
    document.addEventListener('visibilitychange', () => this.#wake());
  }

  /** Reads the status as soon as possible, for example after a command or with a new token. */
  refresh(): void {
    this.#othersAreOld = true;
    this.#wake();
  }

  #wake(): void {
    this.#isWanted = true;
    this.#endPause();
  }

  async #readStatus(): Promise<never> {
    for (;;) {
      this.#isWanted = false;
      const askedMs = performance.now();
      const reply = await ask('/v1/status');
      if (reply.status === 200) {
        const status = reply.body as Status;
        this.#set({status, seenMs: Date.now(), fault: null, needsToken: false});
        void this.#readOthers(status);
        void this.#readLags(status);
      } else {
        this.#set({fault: errorOf(reply), needsToken: reply.status === 401});
      }
      await this.#pause(performance.now() - askedMs);
    }
  }

  /**
   * Waits until the next status request is due, or until a cluster event arrives. The minimum wait
   * grows with the duration of the last request (`tookMs`), so that a slow server is not flooded.
   */
  async #pause(tookMs: number): Promise<void> {
    const leastMs = Math.min(leastMsMax, 250 + 4 * tookMs);
    await new Promise((resolve) => setTimeout(resolve, leastMs));
    if (this.#isWanted) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, document.hidden ? hiddenMs : statusMs);
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  async #readOthers({nodes}: Status): Promise<void> {
    const nowMs = performance.now();
    if (!this.#othersAreOld || nowMs - this.#othersReadMs < othersMs) return;
    this.#othersAreOld = false;
    this.#othersReadMs = nowMs;
    const others = Object.keys(nodes).filter((name) => nodes[name]?.local === false);
    const mute: string[] = [];
    for (const name of others) {
      const reply = await ask(`/v1/events?limit=1000&node=${encodeURIComponent(name)}`);
      if (reply.status === 200 && Array.isArray(reply.body)) {
        this.#journals.set(name, reply.body.filter(isEventRecord));
      } else {
        mute.push(name);
      }
    }
    this.#set({mute, records: this.#merged()});
  }

  async #readLags({copies}: Status): Promise<void> {
    const nowMs = performance.now();
    if (copies.length === 0 || nowMs - this.#lagsReadMs < lagsMs) return;
    this.#lagsReadMs = nowMs;
    const reply = await ask('/v1/copies');
    if (reply.status === 200) this.#set({lags: reply.body as readonly LagTrace[]});
  }

  #add(records: readonly NumberedRecord[]): void {
    const own = [...(this.#journals.get('') ?? []), ...records];
    // Drop progress reports of running steps. They have no sequence number, because they are not
    // part of the journal.
    const numbered = own.filter(({seq}) => seq !== undefined);
    this.#journals.set('', numbered.slice(-keptMax));
    this.#set({records: this.#merged()});
  }

  #merged(): readonly NumberedRecord[] {
    const all = [...this.#journals.values()].flat();
    return all.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  }

  #set(change: Partial<Sight>): void {
    this.#sight = {...this.#sight, ...change};
    this.#show(this.#sight);
  }
}
