/**
 * All that one node decides about alerts, without input or output. The daemon and the
 * simulator both run it.
 */

import type {AlertConfig} from '../../config/options/alert.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {isHidden} from '../status/hidden.ts';
import {isPresent} from '../status/model.ts';
import {problemsOf} from '../status/problems.ts';
import {settleMs} from '../status/serving.ts';
import type {Answer} from './answer.ts';
import {
  hasSaid,
  isEvent,
  observe,
  resume,
  untold,
  withEvents,
  withoutRefusals,
  type Entry,
  type Happening,
  type Telling,
} from './book.ts';
import {causesOf} from './causes.ts';
import {afterTry, allDue, quietLeftMs, turnMsOf, type Due} from './due.ts';
import {linesOf, notesOf, reportIn, type Note, type Report} from './notes.ts';

export interface Look {
  readonly view: DaemonView;
  /** The notes of each living peer that has answered. */
  readonly heard: ReadonlyMap<string, readonly string[]>;
  readonly moves: readonly Happening[];
  readonly nowMs: number;
  /** By how much the clock has stepped since the last look. */
  readonly stepMs?: number;
}

/** Notes that stay the same for so many ms were left by a process that hangs or has ended. */
const staleMs = 120_000;

export class Teller {
  readonly #node: string;
  readonly #newId: () => string;
  readonly #stamps = new Map<string, {readonly stamp: number; readonly atMs: number}>();
  /** The pauses for which receivers have asked other nodes. */
  readonly #quiet = new Map<string, {readonly atMs: number; readonly leftMs: number}>();
  #book: readonly Entry[];
  /** True for a fault that this node sees, or can not rule out. */
  #lasts = ({goneMs}: Entry): boolean => goneMs === null;
  #living: readonly string[] = [];
  #isUninformed = true;
  /** The keys of the faults that this daemon has seen, while they have an entry. */
  #found: ReadonlySet<string> = new Set();
  #lookedMs: number | null = null;
  /** The faults that each node before this one sees, if it has told them. */
  #seenBefore: readonly ReadonlySet<string>[] = [];

  constructor(node: string, saved: readonly Entry[], newId: () => string) {
    this.#node = node;
    this.#newId = newId;
    this.#book = resume(saved);
  }

  get book(): readonly Entry[] {
    return this.#book;
  }

  /** Returns false while the daemon does not know yet which nodes live. Nothing is due then. */
  look({view, heard, moves, nowMs, stepMs = 0}: Look): boolean {
    const causes = causesOf(view);
    if (causes === null) return false;
    this.#book = withEvents(this.#book, moves, {nowMs, newId: this.#newId});
    const reports = this.#hear(heard, nowMs);
    this.#living = view.nodes.filter(isPresent).map(({name}) => name);
    const mute = this.#living.filter((name) => name !== this.#node && !heard.has(name));
    this.#isUninformed =
      mute.length > 0 && view.nodes.some(({local, stateAgeMs}) => local && stateAgeMs < settleMs);
    const listed = new Set(problemsOf(view).map(({id}) => id));
    const former = this.#book.map(({cause}) => cause.key).filter((key) => this.#found.has(key));
    this.#found = new Set([...former, ...listed]);
    this.#lasts = ({cause: {key, kind, service, node}, seenBy}) =>
      listed.has(key) ||
      isHidden(view, {code: kind, service, node, seenBy, isFound: this.#found.has(key)}, mute);
    const elsewhere = new Set(reports.flatMap(({sees}) => sees));
    const open = reports.flatMap(({notes}) => notes.filter(({said}) => said === 'problem'));
    const isWhole = heard.size === view.nodes.length - 1;
    this.#book = observe(this.#book, {
      causes,
      nowMs,
      stepMs,
      pauseMs: nowMs - (this.#lookedMs ?? nowMs),
      newId: this.#newId,
      mayLast: (entry) => elsewhere.has(entry.cause.key) || this.#lasts(entry),
      isOnTrial: ({cause}) => listed.has(cause.key),
      isAwaited: ({id}) => !isWhole || open.some((note) => note.id === id),
    });
    this.#lookedMs = nowMs;
    const before = this.#living.slice(0, this.#living.indexOf(this.#node));
    this.#seenBefore = reports.flatMap(({node, counts, sees}) =>
      counts !== null && before.includes(node) ? [new Set([...counts, ...sees])] : [],
    );
    // A fault that this node has only just seen may be one of those that were sent.
    for (const one of reports) this.#book = heed(this.#book, {...one, nowMs});
    return true;
  }

  #hear(heard: Look['heard'], nowMs: number): readonly (Report & {readonly node: string})[] {
    const reports = [...heard]
      .map(([node, lines]) => ({...reportIn(lines), node}))
      .filter(({node, stamp}) => this.#isFresh(node, stamp, nowMs));
    for (const {node, notes, quiet} of reports) {
      this.#book = heed(this.#book, {notes, node, nowMs});
      for (const {alert, leftMs} of quiet) this.#quiet.set(alert, {atMs: nowMs, leftMs});
    }
    return reports;
  }

  #isFresh(node: string, stamp: number | null, nowMs: number): boolean {
    if (stamp === null) return true;
    const last = this.#stamps.get(node);
    if (last?.stamp === stamp) return Math.abs(nowMs - last.atMs) < staleMs;
    this.#stamps.set(node, {stamp, atMs: nowMs});
    return true;
  }

  /** What this node has to send to the receiver now. */
  due(alert: AlertConfig, nowMs: number): readonly Due[] {
    if (quietLeftMs(this.#book, alert.name, nowMs) > 0) return [];
    const rank = this.#living.indexOf(this.#node);
    // After a pause, the node that was asked for it goes first.
    const {atMs = Infinity, leftMs = 0} = this.#quiet.get(alert.name) ?? {};
    if (atMs <= nowMs && nowMs < atMs + leftMs + (rank + 1) * turnMsOf(alert)) return [];
    // A new daemon first learns what the others have sent meanwhile.
    if (this.#isUninformed) return [];
    const blindTo = (key: string): number => this.#seenBefore.filter((one) => !one.has(key)).length;
    return allDue(this.#book, alert, {
      node: this.#node,
      nowMs,
      rank,
      living: this.#living,
      blindTo,
    });
  }

  /** Records the receiver's answer. */
  sent(alert: AlertConfig, {entry: sent, what}: Due, answer: Answer, nowMs: number): void {
    this.#book = this.#book.map((entry) => {
      // While we were sending, the entry may have adopted another node's id. If our alert was
      // delivered, go back to the id that we sent: the all-clear must carry it.
      if (!isSameEntry(entry, sent) || (sent.id !== entry.id && !answer.ok)) return entry;
      const toldAs = entry.toldAs ?? (what === 'problem' && answer.ok ? sent.cause : undefined);
      const outcome = {what, node: this.#node, answer, nowMs};
      return afterTry({...entry, id: sent.id, toldAs}, alert.name, outcome);
    });
  }

  /** Call this when a section has changed: its receiver may now take what it has refused. */
  retry(): void {
    this.#book = this.#book.map(withoutRefusals);
  }

  /** The notes for the other nodes. */
  lines(nowMs: number): readonly string[] {
    const book = this.#book;
    // What a node only has from others is left out, or two would keep a fault open for each other.
    const sees = book
      .filter((one) => one.seenBy === undefined && hasSaid(one, 'problem') && this.#lasts(one))
      .map(({cause}) => cause.key);
    const quiet = [...new Set(book.flatMap(({tellings}) => Object.keys(tellings)))]
      .map((alert) => ({alert, leftMs: quietLeftMs(book, alert, nowMs)}))
      .filter(({leftMs}) => leftMs > 0);
    const waiting = book.filter((one) => one.goneMs === null && !hasSaid(one, 'problem'));
    const counts = this.#lookedMs === null ? null : waiting.map(({cause}) => cause.key);
    return linesOf(notesOf(book, nowMs), {sees, counts, quiet, stamp: nowMs});
  }
}

/** The id can not tell, because it changes when another node sends the first alert. */
export function isSameEntry(one: Entry, other: Entry): boolean {
  return one.sinceMs === other.sinceMs && one.cause.key === other.cause.key;
}

// Merges what another node has sent into the list of this node. Each open alert gets an entry on
// each node, so that it can be ended when its sender is gone.

interface Heard {
  readonly notes: readonly Note[];
  readonly node: string;
  readonly nowMs: number;
}

/**
 * A note lies some seconds in the daemon, and then looks newer than it is. Only one that is newer
 * by more than so many ms is about a reminder.
 */
const lagMs = 15_000;

export function heed(book: readonly Entry[], {notes, node, nowMs}: Heard): readonly Entry[] {
  const entries = [...book];
  for (const note of notes) {
    const by = note.by ?? node;
    const telling: Telling = {...untold, said: note.said, by, atMs: nowMs - note.ageMs};
    const known = entries.findLastIndex(({id}) => id === note.id);
    const at = known < 0 ? entries.findLastIndex((one) => isSame(one, note, nowMs)) : known;
    const entry = entries[at] ?? adopted(entries, note, by, nowMs);
    const own = entry?.tellings[note.alert] ?? untold;
    if (entry === null || !isNews(own, telling)) continue;
    // The all-clear ends an id for good. If the fault is still there, it gets a new alert.
    const end = {goneMs: entry.goneMs ?? nowMs, overMs: entry.overMs ?? nowMs};
    entries[at < 0 ? entries.length : at] = {
      ...entry,
      ...(note.said === 'clear' && end),
      id: note.id,
      toldAs: entry.toldAs ?? (note.said === 'problem' ? note.fault?.cause : undefined),
      tellings: {...entry.tellings, [note.alert]: {...telling, quietMs: own.quietMs}},
    };
  }
  return entries;
}

function isNews(own: Telling, heard: Telling): boolean {
  if (own.said === 'clear') return false;
  return own.said !== heard.said || heard.atMs > own.atMs + lagMs;
}

/** Each node makes its own id when it first sees a fault. That of the first alert replaces it. */
function isSame(entry: Entry, {key, said, ageMs, fault}: Note, nowMs: number): boolean {
  if (entry.cause.key !== key || hasSaid(entry, 'problem') || hasSaid(entry, 'clear')) return false;
  if (said === 'problem') return nowMs - (fault?.ageMs ?? Infinity) <= (entry.overMs ?? Infinity);
  // An all-clear from before the fault began is about an earlier one.
  return isEvent(entry) || nowMs - ageMs >= entry.sinceMs;
}

function adopted(book: readonly Entry[], note: Note, by: string, nowMs: number): Entry | null {
  const {id, key, said, fault, ageMs} = note;
  const cause = fault?.cause ?? book.findLast((one) => one.cause.key === key)?.cause;
  if (said === 'clear' || cause === undefined) return null;
  const times = {sinceMs: nowMs - (fault?.ageMs ?? ageMs), goneMs: null, overMs: null};
  return {id, cause, ...times, hiddenMs: nowMs, seenBy: by, returns: 0, tellings: {}};
}
