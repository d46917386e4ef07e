/**
 * Merges what another node has sent into the list of this node. Each open alert gets an entry on
 * each node, so that it can be ended when its sender is gone.
 */

import {hasSaid, isEvent, untold, type Entry, type Telling} from './book.ts';
import type {Note} from './notes.ts';

export interface Heard {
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
