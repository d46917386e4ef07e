/** Keeps the newest records of each node's journal. After the first read it asks only for news. */

import {limits} from '../../../base/common/limit-table.ts';
import {isEventRecord, type EventRecord} from '../../status/events.ts';
import {onOneClock} from '../../status/history/one-clock.ts';
import {isGone} from '../../status/history/signs.ts';
import {ask} from './ask.ts';
import type {NodeStatus, Status} from './status.ts';

export interface Told {
  /** The records of all nodes, sorted by time. */
  readonly records: readonly EventRecord[];
  /** Nodes whose journal could not be read. What was read earlier is still among the records. */
  readonly mute: readonly string[];
}

interface Journal {
  readonly incarnation: number;
  readonly records: readonly (EventRecord & {readonly seq?: number})[];
}

const keptMax = limits.running.events.most;
const answerMsMax = 30_000;
/** The least time between two reads, and the longest. */
const restMs = 2_000;
const againMs = 60_000;
const retryMs = 10_000;

export class Journals {
  readonly #journals = new Map<string, Journal>();
  #states = '';
  #isOld = true;
  /** Infinity during a read. */
  #readMs = -Infinity;
  #hasFailed = false;

  outdate(): void {
    this.#isOld = true;
  }

  /** Returns null if no read is due. */
  async read({nodes, services}: Status): Promise<Told | null> {
    // Only this node sends its events. The others show by their states that they have news.
    const states = Object.values(services)
      .flatMap(({instances}) => Object.values(instances).map(({state}) => state))
      .join();
    const isOld = this.#isOld || states !== this.#states;
    const dueMs = this.#readMs + (isOld ? restMs : this.#hasFailed ? retryMs : againMs);
    if (performance.now() < dueMs) return null;
    this.#states = states;
    this.#isOld = this.#hasFailed = false;
    this.#readMs = Infinity;
    const mute: string[] = [];
    for (const [name, node] of Object.entries(nodes)) {
      if (isGone(node.state) || !(await this.#readOne(name, node))) mute.push(name);
    }
    this.#readMs = performance.now();
    const all = [...this.#journals.values()].flatMap(({records}) => records);
    const [own = ''] = Object.entries(nodes).find(([, {local}]) => local) ?? [];
    return {mute, records: onOneClock(all, own)};
  }

  async #readOne(name: string, {local, incarnation}: NodeStatus): Promise<boolean> {
    const known = this.#journals.get(name);
    // A new daemon may have a new journal, whose numbers begin again.
    const kept = known?.incarnation === incarnation ? known.records : [];
    const where = local ? '' : `&node=${encodeURIComponent(name)}`;
    const path = `/v1/events?limit=${keptMax}&since=${kept.at(-1)?.seq ?? 0}${where}`;
    const {status, body} = await ask(path, AbortSignal.timeout(answerMsMax));
    if (status !== 200 || !Array.isArray(body)) {
      this.#hasFailed = true;
      return false;
    }
    const records = [...kept, ...body.filter(isEventRecord)].slice(-keptMax);
    this.#journals.set(name, {incarnation, records});
    return true;
  }
}
