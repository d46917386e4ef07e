/**
 * Checks the cluster every few seconds and sends the alerts that are due. Each receiver has its own
 * queue, so a slow receiver does not delay the alerts to the others.
 */

import {randomUUID} from 'node:crypto';
import {settled} from '../../../base/host/faults.ts';
import type {AlertConfig} from '../../../config/options/alert.ts';
import type {DaemonView} from '../../control/daemon-view.ts';
import {isPresent} from '../../status/model.ts';
import {isEvent, lastedMs, type Entry, type Happening} from '../book.ts';
import type {Cause} from '../causes.ts';
import type {Due, What} from '../due.ts';
import type {Message} from '../message.ts';
import {Moves, type FoundMoves} from '../moves.ts';
import {isSameEntry, Teller} from '../teller.ts';
import {readBook, writeBook} from './book-file.ts';
import type {DaemonQuestions} from './daemon-questions.ts';
import type {deliver} from './deliver.ts';

export interface WatchPorts {
  readonly node: string;
  readonly state: string;
  readonly daemon: Pick<DaemonQuestions, 'view' | 'eventsSince' | 'leave' | 'notesOf'>;
  /** Without a level the line is a warning. */
  readonly say: (line: string, level?: 'info') => void;
  readonly nowMs: () => number;
  /** A clock that nobody sets. */
  readonly steadyMs?: () => number;
  readonly deliver: typeof deliver;
  /** Searches the newest `limit` records of this node and of each peer. */
  readonly findMoves: (peers: readonly string[], limit: number) => Promise<FoundMoves>;
}

/**
 * If more than this many services or nodes have the same fault, they share one alert. Otherwise
 * each gets its own.
 */
const singlyMax = 3;
/** An alert lists the events from this many ms before the fault began or ended. */
const beforeMs = 60_000;
/** A smaller difference between the two clocks is no step, ms. */
const stepMsMin = 1_000;
/** So many records of each journal are searched for moves. */
const recordsRead = {least: 1_000, perService: 20, most: 5_000};

export class Watch {
  readonly #ports: WatchPorts;
  /** The deliveries in progress. The key is the name of the alert section. */
  readonly #busy = new Map<string, Promise<void>>();
  #alerts: readonly AlertConfig[] = [];
  readonly #moves = new Moves();
  #teller: Teller | null = null;
  /**
   * The result of the last attempt to save the list of faults: the JSON that was written, or the
   * error message if the write failed. The next attempt compares against it, to avoid rewriting an
   * unchanged list or logging the same error again.
   */
  #saved = '';
  #keeping: Promise<void> = Promise.resolve();
  #sequence = 0;
  /** How far the clock was ahead of the steady one at the last look. */
  #offsetMs: number | null = null;

  constructor(ports: WatchPorts) {
    this.#ports = ports;
  }

  apply(alerts: readonly AlertConfig[]): void {
    this.#alerts = alerts;
    this.#teller?.retry();
  }

  /** True if no fault lasts, and nothing was or is to be sent. */
  get isCalm(): boolean {
    const isPast = (entry: Entry): boolean =>
      entry.overMs !== null && !isEvent(entry) && Object.keys(entry.tellings).length === 0;
    return !this.#moves.isWaiting && this.#teller?.book.every(isPast) === true;
  }

  /** Checks the cluster once. It does not wait for the deliveries that it starts. */
  async look(): Promise<void> {
    const {daemon, nowMs} = this.#ports;
    const teller = this.#teller ?? (await this.#begin());
    const view = await daemon.view();
    // If the daemon does not answer, the list of faults stays as it is.
    if (view === null) return;
    const peers = view.nodes.filter((one) => !one.local && isPresent(one)).map(({name}) => name);
    const moves = view.joining ? [] : await this.#findMoves(view, peers);
    const heard = await this.#hear(peers);
    if (teller.look({view, heard, moves, nowMs: nowMs(), stepMs: this.#stepMs()})) {
      for (const alert of this.#alerts) this.#tell(teller, alert, view);
    }
    await this.#keep(teller);
  }

  /** Waits for the deliveries that are running. */
  async settled(): Promise<void> {
    await Promise.all(this.#busy.values());
  }

  #stepMs(): number {
    const {nowMs, steadyMs = nowMs} = this.#ports;
    const offsetMs = nowMs() - steadyMs();
    const stepMs = Math.round(offsetMs - (this.#offsetMs ?? offsetMs));
    this.#offsetMs = offsetMs;
    return Math.abs(stepMs) < stepMsMin ? 0 : stepMs;
  }

  async #begin(): Promise<Teller> {
    // If the saved list can not be read, only the other nodes know which alerts are open.
    const saved = await readBook(this.#ports.state);
    this.#teller = new Teller(this.#ports.node, saved.ok ? saved.value : [], randomUUID);
    await this.#keep(this.#teller);
    return this.#teller;
  }

  async #findMoves(view: DaemonView, peers: readonly string[]): Promise<readonly Happening[]> {
    const {findMoves, nowMs} = this.#ports;
    if (!this.#moves.isDue(view, nowMs())) return [];
    const limit = Math.min(
      recordsRead.least + recordsRead.perService * view.services.length,
      recordsRead.most,
    );
    return this.#moves.read(await findMoves(peers, limit), nowMs());
  }

  async #hear(peers: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const all = await Promise.all(peers.map((name) => this.#ports.daemon.notesOf(name)));
    return new Map(all.flatMap((lines, at) => (lines === null ? [] : [[peers[at]!, lines]])));
  }

  #tell(teller: Teller, alert: AlertConfig, view: DaemonView): void {
    if (this.#busy.has(alert.name)) return;
    const work = this.#tellAll(teller, alert, view)
      .catch((error: unknown) => this.#ports.say(`${alert.name}: ${String(error)}`))
      .finally(() => this.#busy.delete(alert.name));
    this.#busy.set(alert.name, work);
  }

  async #tellAll(teller: Teller, alert: AlertConfig, view: DaemonView): Promise<void> {
    const {nowMs, say} = this.#ports;
    for (const {what, entries: planned} of batchesOf(alert, teller.due(alert, nowMs()))) {
      // A batch can wait a long time behind earlier ones. Meanwhile another node may have sent the
      // alert, or the id of a fault may have changed.
      const entries = teller
        .due(alert, nowMs())
        .filter((due) => due.what === what && planned.some((one) => isSameEntry(one, due.entry)))
        .map(({entry}) => entry);
      if (entries.length === 0) continue;
      const message = await this.#messageOf(view, what, entries);
      this.#sequence += 1;
      const answer = await this.#ports.deliver(alert, message, this.#sequence);
      for (const entry of entries) teller.sent(alert, {entry, what}, answer, nowMs());
      const end = answer.ok ? 'was sent' : 'could not be sent';
      say(
        `${alert.name}: ${what} "${message.cause.key}" ${end} (${answer.text})`,
        answer.ok ? 'info' : undefined,
      );
      await this.#keep(teller);
      // After a failure, the remaining alerts for this receiver would probably time out too. They
      // are left for the next check of the cluster.
      if (!answer.ok && answer.isPermanent !== true) return;
    }
  }

  async #messageOf(view: DaemonView, what: What, entries: readonly Entry[]): Promise<Message> {
    const [first, ...others] = entries as [Entry, ...Entry[]];
    const {node, daemon, nowMs} = this.#ports;
    const {id, sinceMs, goneMs} = first;
    const causeOf = (one: Entry): Cause => (what === 'clear' && one.toldAs) || one.cause;
    const cause = causeOf(first);
    const fromMs = what === 'problem' || what === 'event' ? sinceMs : (goneMs ?? nowMs());
    return {
      what,
      id,
      ids: entries.map((entry) => entry.id),
      cluster: view.cluster,
      nodeId: 1 + view.nodes.findIndex(({name}) => name === (cause.node ?? node)),
      teller: node,
      cause,
      others: others.map(causeOf).map((other) => other.service ?? other.node ?? other.kind),
      sinceMs,
      nowMs: what === 'clear' ? (goneMs ?? nowMs()) : nowMs(),
      lastedMs: lastedMs(first, nowMs()),
      events: what === 'reminder' ? [] : await daemon.eventsSince(fromMs - beforeMs),
    };
  }

  /**
   * Saves the list of faults. Then tells the daemon which alerts were sent, so that other nodes can
   * ask for them. Never rejects.
   */
  #keep(teller: Teller): Promise<void> {
    const save = (): Promise<void> => this.#save(teller);
    this.#keeping = this.#keeping.then(() => settled('saving the alerts', save, () => undefined));
    return this.#keeping;
  }

  async #save(teller: Teller): Promise<void> {
    const {state, daemon, say, nowMs} = this.#ports;
    const {book} = teller;
    const text = JSON.stringify(book);
    try {
      if (text !== this.#saved) await writeBook(state, book);
      this.#saved = text;
    } catch (error) {
      // Alerts are sent even if the file can not be written. Some may then be repeated after a
      // restart.
      const why =
        'cannot save which alerts were sent, so some may be ' +
        `sent again after a restart: ${(error as Error).message}`;
      if (why !== this.#saved) say(why);
      this.#saved = why;
    }
    await daemon.leave(teller.lines(nowMs()));
  }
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
 * fault, one batch contains them all. So it is with the moves of one incident. Otherwise each
 * fault is a batch of its own.
 */
function gathered(due: readonly Due[]): readonly Batch[] {
  const kinds = Map.groupBy(due, ({entry, what}) =>
    what === 'event' ? entry.cause.sentence : `${what} ${entry.cause.kind}`,
  );
  return [...kinds.values()].flatMap((same): readonly Batch[] => {
    const {what} = same[0]!;
    const entries = same.map(({entry}) => entry);
    return what === 'event' || entries.length > singlyMax
      ? [{what, entries}]
      : entries.map((entry) => ({what, entries: [entry]}));
  });
}
