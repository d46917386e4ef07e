/**
 * Each node keeps a list of faults. The list records when each fault began and ended, and which
 * node sent which alert about it. All nodes can see the same fault, so they tell each other which
 * alerts they have sent, to avoid duplicates. If the sending node fails, another node sends the
 * alert.
 */

import {limits} from '../kernel/limit-table.ts';
import type {Cause} from './causes.ts';

export interface Telling {
  /**
   * What the last alert said: `problem` (the fault exists) or `clear` (the fault is over). The
   * value is `nothing` until the first alert is sent.
   */
  readonly said: 'nothing' | 'problem' | 'clear';
  /** The node that sent the last alert. Null if no alert has been sent. */
  readonly by: string | null;
  readonly atMs: number;
  /**
   * The number of failed attempts to send the pending alert. `nextMs` is the time of the next
   * retry, and `fault` is the last error message.
   */
  readonly tries: number;
  readonly nextMs: number;
  readonly fault: string;
}

export interface Entry {
  /**
   * The fault's id, which appears in its alerts. At first each node generates its own id. When one
   * node sends an alert, the other nodes adopt that node's id.
   */
  readonly id: string;
  readonly cause: Cause;
  readonly sinceMs: number;
  /** The time when the fault disappeared. Null while it lasts. */
  readonly goneMs: number | null;
  /**
   * The time when the fault was declared over, or null if it is not over yet. A fault is declared
   * over only after it has been absent for a while (`awayMs`).
   */
  readonly overMs: number | null;
  /** How often the fault has returned. */
  readonly returns: number;
  /**
   * The delivery state of this fault for each alert section. The key is the section's name, such as
   * `alert#1`.
   */
  readonly tellings: Readonly<Record<string, Telling>>;
}

export const untold: Telling = {
  said: 'nothing',
  by: null,
  atMs: 0,
  tries: 0,
  nextMs: 0,
  fault: '',
};

/**
 * A fault counts as over only after it has been absent for some time. These are the minimum and the
 * maximum of that time, in ms. The time doubles whenever the fault returns, so that a flapping
 * fault does not cause a flood of alerts.
 */
const awayMs = [15_000, 900_000] as const;
/**
 * How long an entry is kept after its fault is over, ms. During this time `ha alert list` shows it,
 * and the other nodes can read which alerts were sent.
 */
const keptMs = 3_600_000;
/** An undelivered alert is retried until this many ms after its fault is over. */
const triedMs = 24 * keptMs;
const entriesMax = limits.running.alertFaults.most;

export interface Sight {
  readonly causes: readonly Cause[];
  readonly nowMs: number;
  readonly newId: () => string;
}

/**
 * Filters the saved faults after a restart of the alert process. A fault is kept if it is over, or
 * if an alert about it was sent or attempted. Any other fault may have disappeared while the
 * process was down, and keeping it could cause a needless alert. So it is dropped. If it still
 * exists, the next check records it as a new fault.
 */
export function resume(book: readonly Entry[]): readonly Entry[] {
  const isNoted = ({overMs, tellings}: Entry): boolean =>
    overMs !== null ||
    Object.values(tellings).some(({said, tries}) => said !== 'nothing' || tries > 0);
  return book.filter(isNoted);
}

/** Updates the entries with the faults that this node sees now. */
export function observe(book: readonly Entry[], sight: Sight): readonly Entry[] {
  const {causes, nowMs, newId} = sight;
  const seen = new Map(causes.map((cause) => [cause.key, cause]));
  const open = book.map((entry) => {
    const cause = entry.overMs !== null ? undefined : seen.get(entry.cause.key);
    if (cause === undefined) return absent(entry, nowMs);
    seen.delete(cause.key);
    const returns = entry.returns + (entry.goneMs === null ? 0 : 1);
    return {...entry, cause, goneMs: null, returns};
  });
  const kept = open.filter((entry) => !isPast(entry, nowMs));
  const fresh = [...seen.values()].map((cause): Entry => {
    const former = kept.findLast((entry) => entry.cause.key === cause.key);
    const returns = former === undefined ? 0 : former.returns + 1;
    const times = {sinceMs: nowMs, goneMs: null, overMs: null};
    return {id: newId(), cause, ...times, returns, tellings: {}};
  });
  return withinLimit([...kept, ...fresh]);
}

/** If there are too many entries, drops the oldest entries of faults that are over. */
function withinLimit(book: readonly Entry[]): readonly Entry[] {
  const excess = book.length - entriesMax;
  if (excess <= 0) return book;
  const dropped = new Set(book.filter(({overMs}) => overMs !== null).slice(0, excess));
  return book.filter((entry) => !dropped.has(entry)).slice(0, entriesMax);
}

function absent(entry: Entry, nowMs: number): Entry {
  const goneMs = Math.min(entry.goneMs ?? nowMs, nowMs);
  const enough = Math.min(awayMs[0] * 2 ** entry.returns, awayMs[1]);
  const isOver = nowMs - goneMs >= enough;
  return {...entry, goneMs, overMs: entry.overMs ?? (isOver ? nowMs : null)};
}

function isPast({overMs, tellings}: Entry, nowMs: number): boolean {
  if (overMs === null) return false;
  const waits = Object.values(tellings).some(({said, tries}) => said === 'problem' || tries > 0);
  return nowMs - overMs > (waits ? triedMs : keptMs);
}

/** A message to the other nodes: which alert this node sent about a fault, and how long ago. */
export interface Note {
  readonly id: string;
  readonly key: string;
  readonly alert: string;
  readonly said: 'problem' | 'clear';
  readonly ageMs: number;
}

export function notesOf(book: readonly Entry[], nowMs: number): readonly Note[] {
  return book.flatMap(({id, cause, tellings}) =>
    Object.entries(tellings).flatMap(([alert, {said, atMs}]) =>
      said === 'nothing' ? [] : [{id, key: cause.key, alert, said, ageMs: nowMs - atMs}],
    ),
  );
}

export interface Heard {
  readonly notes: readonly Note[];
  readonly node: string;
  readonly nowMs: number;
}

/** Updates this node's entries with the alerts that another node has sent. */
export function heed(book: readonly Entry[], {notes, node, nowMs}: Heard): readonly Entry[] {
  const entries = [...book];
  for (const note of notes) {
    const known = entries.findLastIndex(({id}) => id === note.id);
    const at = known < 0 ? entries.findLastIndex(({cause}) => cause.key === note.key) : known;
    if (at >= 0) entries[at] = heedNote(entries[at]!, note, {node, atMs: nowMs - note.ageMs});
  }
  return entries;
}

function heedNote(
  entry: Entry,
  note: Note,
  {node, atMs}: {readonly node: string; readonly atMs: number},
): Entry {
  const own = entry.tellings[note.alert] ?? untold;
  const isNews =
    entry.id === note.id ? isLater(entry, own, {...note, atMs}) : isSame(entry, own, note);
  if (!isNews) return entry;
  const telling: Telling = {...untold, said: note.said, by: node, atMs};
  return {...entry, id: note.id, tellings: {...entry.tellings, [note.alert]: telling}};
}

type Dated = Note & {readonly atMs: number};

/**
 * True if another node's note is newer than what this node has recorded about the alert (`own`). If
 * nothing is recorded, every note is newer. After a `problem` alert, a later `problem` note (a
 * reminder) is newer. So is a `clear` note ("the fault is over"), but only once this node has also
 * seen the fault end.
 */
function isLater({overMs}: Entry, own: Telling, note: Dated): boolean {
  if (own.said === 'nothing') return true;
  if (note.said === 'clear') return own.said === 'problem' && overMs !== null;
  return own.said === 'problem' && note.atMs > own.atMs;
}

/**
 * Returns true if another node's note is about the same fault as this entry, although their ids
 * differ. Ids can differ because each node generates its own id when it first sees a fault.
 */
function isSame({overMs}: Entry, own: Telling, {said}: Note): boolean {
  if (own.said !== 'nothing') return false;
  // The note says that another node has sent an alert, but it might be about an earlier occurrence
  // of this fault. While the fault lasts, only a `problem` note can be about this occurrence. After
  // the fault has ended, a note matters only if this node is still retrying its own alert.
  return overMs === null ? said === 'problem' : own.tries > 0;
}
