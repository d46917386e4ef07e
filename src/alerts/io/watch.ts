/**
 * Checks the cluster every few seconds and sends the alerts that are due. Each receiver has its own
 * queue, so a slow receiver does not delay the alerts to the others.
 */

import {randomUUID} from 'node:crypto';
import type {AlertConfig} from '../../config/alert.ts';
import type {DaemonView} from '../../control/daemon-view.ts';
import type {Answer} from '../answer.ts';
import {heed, notesOf, observe, resume, type Entry} from '../book.ts';
import {causesOf} from '../causes.ts';
import {afterTry, dueNow, type Turn, type What} from '../due.ts';
import type {Message} from '../message.ts';
import {readBook, writeBook} from './book-file.ts';
import type {DaemonSocket} from './daemon-socket.ts';
import {deliver} from './deliver.ts';

export interface WatchPorts {
  readonly node: string;
  readonly state: string;
  readonly daemon: Pick<DaemonSocket, 'view' | 'eventsSince' | 'leave' | 'notesOf'>;
  readonly say: (line: string) => void;
  readonly nowMs: () => number;
  readonly deliver?: typeof deliver;
}

/**
 * If more than this many services or nodes have the same fault, they share one alert. Otherwise
 * each gets its own.
 */
const singlyMax = 3;
/** An alert lists the events from this many ms before the fault began or ended. */
const beforeMs = 60_000;

export class Watch {
  readonly #ports: WatchPorts;
  /** The deliveries in progress. The key is the name of the alert section. */
  readonly #busy = new Map<string, Promise<void>>();
  #alerts: readonly AlertConfig[] = [];
  #book: readonly Entry[] | null = null;
  /**
   * The result of the last attempt to save the list of faults: the JSON that was written, or the
   * error message if the write failed. The next attempt compares against it, to avoid rewriting an
   * unchanged list or logging the same error again.
   */
  #saved = '';
  #keeping: Promise<void> = Promise.resolve();
  #sequence = 0;
  /** This node's position among the live nodes, starting at 0. See `Turn`. */
  #rank = 0;

  constructor(ports: WatchPorts) {
    this.#ports = ports;
  }

  apply(alerts: readonly AlertConfig[]): void {
    this.#alerts = alerts;
  }

  /** Checks the cluster once. It does not wait for the deliveries that it starts. */
  async look(): Promise<void> {
    if (this.#book === null) {
      // If the saved list can not be read, the alerts about current faults are sent again.
      const saved = await readBook(this.#ports.state);
      this.#book = resume(saved.ok ? saved.value : []);
    }
    const view = await this.#ports.daemon.view();
    // If the daemon does not answer, the list of faults stays as it is.
    const causes = view === null ? null : causesOf(view);
    if (view === null || causes === null) return;
    const nowMs = this.#ports.nowMs();
    this.#book = observe(this.#book, {causes, nowMs, newId: randomUUID});
    const living = view.nodes.filter(({local, state}) => local || isHeard(state));
    if (this.#book.length > 0) await this.#hear(living.filter(({local}) => !local));
    this.#rank = living.findIndex(({local}) => local);
    for (const alert of this.#alerts) this.#tell(alert, view);
    await this.#keep();
  }

  /** Waits for the deliveries that are running. */
  async settled(): Promise<void> {
    await Promise.all(this.#busy.values());
  }

  async #hear(others: readonly {readonly name: string}[]): Promise<void> {
    const {daemon} = this.#ports;
    const heard = await Promise.all(
      others.map(async ({name}) => ({node: name, notes: await daemon.notesOf(name)})),
    );
    const nowMs = this.#ports.nowMs();
    for (const one of heard) this.#book = heed(this.#book ?? [], {...one, nowMs});
  }

  #tell(alert: AlertConfig, view: DaemonView): void {
    if (this.#busy.has(alert.name)) return;
    const turn = this.#turn();
    const due = (this.#book ?? []).flatMap((entry) => {
      const what = dueNow(entry, alert, turn);
      return what === null ? [] : [{entry, what}];
    });
    if (due.length === 0) return;
    const work = this.#tellAll(alert, view.cluster, batchesOf(alert, due))
      .catch((error: unknown) => this.#ports.say(`${alert.name}: ${String(error)}`))
      .finally(() => this.#busy.delete(alert.name));
    this.#busy.set(alert.name, work);
  }

  async #tellAll(alert: AlertConfig, cluster: string, batches: readonly Batch[]): Promise<void> {
    for (const batch of batches) {
      const {what} = batch;
      const entries = this.#stillDue(alert, batch);
      if (entries.length === 0) continue;
      const message = await this.#messageOf(cluster, what, entries);
      this.#sequence += 1;
      const answer = await (this.#ports.deliver ?? deliver)(alert, message, this.#sequence);
      this.#note(alert, {what, entries}, answer);
      await this.#keep();
      // After a failure, the remaining alerts for this receiver would probably time out too. They
      // are left for the next check of the cluster.
      if (!answer.ok) return;
    }
  }

  #turn(): Turn {
    const {node, nowMs} = this.#ports;
    return {node, nowMs: nowMs(), rank: this.#rank};
  }

  /**
   * Filters a batch just before it is sent, and returns the faults that still need the alert. A
   * batch can wait a long time behind earlier ones. Meanwhile another node may have sent the alert,
   * or the id of a fault may have changed.
   */
  #stillDue(alert: AlertConfig, {what, entries}: Batch): readonly Entry[] {
    const turn = this.#turn();
    const wanted = new Set(entries.map(faultOf));
    return (this.#book ?? []).filter(
      (entry) => wanted.has(faultOf(entry)) && dueNow(entry, alert, turn) === what,
    );
  }

  async #messageOf(cluster: string, what: What, entries: readonly Entry[]): Promise<Message> {
    const [first, ...others] = entries as [Entry, ...Entry[]];
    const {node, daemon, nowMs} = this.#ports;
    const {id, cause, sinceMs, goneMs} = first;
    const fromMs = what === 'problem' ? sinceMs : (goneMs ?? nowMs());
    return {
      what,
      id,
      ids: entries.map((entry) => entry.id),
      cluster,
      teller: node,
      cause,
      others: others.map((other) => other.cause.service ?? other.cause.node ?? other.cause.kind),
      sinceMs,
      nowMs: what === 'clear' ? (goneMs ?? nowMs()) : nowMs(),
      events: what === 'reminder' ? [] : await daemon.eventsSince(fromMs - beforeMs),
    };
  }

  #note(alert: AlertConfig, {what, entries}: Batch, {ok, text}: Answer): void {
    const outcome = {what, node: this.#ports.node, fault: ok ? null : text};
    const ids = new Map(entries.map((entry) => [faultOf(entry), entry.id]));
    const nowMs = this.#ports.nowMs();
    this.#book = (this.#book ?? []).map((entry) => {
      const id = ids.get(faultOf(entry));
      // While we were sending, this entry may have adopted another node's id for the same fault. If
      // our alert was delivered, go back to the id that we sent. The later "fault is over" message
      // must carry that id, or the receiver can not match it to the alert.
      if (id === undefined || (id !== entry.id && !ok)) return entry;
      return afterTry({...entry, id}, alert.name, {...outcome, nowMs});
    });
    const {key} = entries[0]!.cause;
    const end = ok ? 'was sent' : 'could not be sent';
    this.#ports.say(`${alert.name}: ${what} "${key}" ${end} (${text})`);
  }

  /**
   * Saves the list of faults. Then tells the daemon which alerts were sent, so that other nodes can
   * ask for them. Never rejects.
   */
  #keep(): Promise<void> {
    this.#keeping = this.#keeping.then(() => this.#save());
    return this.#keeping;
  }

  async #save(): Promise<void> {
    const {state, daemon, say, nowMs} = this.#ports;
    const book = this.#book ?? [];
    const text = JSON.stringify(book);
    try {
      if (text !== this.#saved) await writeBook(state, book);
      this.#saved = text;
    } catch (error) {
      // Alerts are sent even if the file can not be written. Some may then be repeated after a
      // restart.
      const why =
        'can not save which alerts were sent, so some may be ' +
        `sent again after a restart: ${(error as Error).message}`;
      if (why !== this.#saved) say(why);
      this.#saved = why;
    }
    await daemon.leave(notesOf(book, nowMs()));
  }
}

const isHeard = (state: string): boolean => state === 'alive' || state === 'degraded';

/**
 * Returns a key that identifies one occurrence of a fault on this node. The fault's `id` is not
 * stable enough for this: when another node sends an alert about the fault, this node adopts that
 * node's id.
 */
const faultOf = ({cause, sinceMs}: Entry): string => `${sinceMs} ${cause.key}`;

interface Due {
  readonly entry: Entry;
  readonly what: What;
}

interface Batch {
  readonly what: What;
  readonly entries: readonly Entry[];
}

/**
 * Splits the due alerts into batches, one for each message. For PagerDuty each fault gets its own
 * message, because a message opens or resolves exactly one incident.
 */
function batchesOf({way}: AlertConfig, due: readonly Due[]): readonly Batch[] {
  const isIncident = way.kind === 'webhook' && way.template === null && way.form === 'pagerduty';
  return isIncident ? due.map(({entry, what}) => ({what, entries: [entry]})) : gathered(due);
}

/**
 * Groups the alerts that are due. If more than `singlyMax` services or nodes have the same kind of
 * fault, one batch contains them all. Otherwise each fault is a batch of its own.
 */
function gathered(due: readonly Due[]): readonly Batch[] {
  const kinds = Map.groupBy(due, ({entry, what}) => `${what} ${entry.cause.kind}`);
  return [...kinds.values()].flatMap((same): readonly Batch[] => {
    const {what} = same[0]!;
    const entries = same.map(({entry}) => entry);
    return entries.length > singlyMax
      ? [{what, entries}]
      : entries.map((entry) => ({what, entries: [entry]}));
  });
}
