/**
 * Remembers which writes the data of a Redis server has, because Redis forgets that. It knows only
 * its last two replication IDs, and an append-only file states no position at all. Without this
 * history, every restart would make the data look unrelated to that of the other nodes.
 */

import {isPosition, unknownEnd, wholeStreams, type Position} from './position.ts';
import type {FileMark} from './redis-files.ts';

/** What Redis says about itself. */
export interface Observed {
  /** The ID of the server's process. */
  readonly run: string;
  /** The current replication ID and offset, as a text. */
  readonly at: string;
  /** True for a standby that is connected, and so has exactly the data of its primary. */
  readonly isLinked: boolean;
  readonly applied: Position;
  readonly end: Position;
  readonly earlierEnd?: Position;
}

type Bounds = Pick<Observed, 'applied' | 'end'>;

interface Note extends Bounds {
  /** Null from before a start until the new process has been seen. */
  readonly run: string | null;
  /** `end` is valid for as long as the server stays at this position. */
  readonly at: string;
  /** The state of the data files that holds the data within these bounds. */
  readonly mark: FileMark | null;
  /** Set if the files got every write of the stream before it was confirmed. */
  readonly isWhole?: true;
}

/** A saved value that belongs to this node. */
export interface Slot {
  get(): string | null;
  set(text: string): void;
}

/** So many of the latest streams are remembered. Data from an older one is kept, not overwritten. */
const streamsMax = 12;

export class RedisHistory {
  readonly #slot: Slot;
  /** The primary's history, of which a full resynchronisation tells a standby nothing. */
  inherited: Position = {};

  constructor(slot: Slot) {
    this.#slot = slot;
  }

  /** Adds what is known about the process's earlier history to what Redis says. */
  amend(seen: Observed): Bounds {
    if (this.#note?.run === null) this.#write({...this.#note, run: seen.run, at: seen.at});
    const note = this.#note?.run === seen.run && !seen.isLinked ? this.#note : null;
    const isOfPrimary = (Object.keys(this.inherited).at(-1) ?? '') in seen.end;
    const all = {...note?.applied, ...(isOfPrimary && this.inherited), ...seen.applied};
    const applied = Object.fromEntries(Object.entries(all).slice(-streamsMax));
    return {applied, end: note?.at === seen.at ? note.end : seen.end};
  }

  /** Notes the state of a running server. `mark` is null unless the files held just that state. */
  remember(seen: Observed, mark: FileMark | null, isWhole: boolean): void {
    const {applied, end} = this.amend(seen);
    const known = this.#note;
    // A primary's pings raise the offset, so the first offset at which the files were seen counts.
    const isSame = known?.run === seen.run && compare(mark, known.mark) === 0;
    const {run, at} = seen;
    this.#write({run, at, applied, end: isSame ? known.end : end, mark, ...(isWhole && {isWhole})});
  }

  /** Notes what a start is going to load, and returns its end. `stated` is from a snapshot. */
  load(mark: FileMark | null, stated: Position | null, isLog: boolean): Position {
    const {applied, end} = this.#boundsOf(mark, stated, isLog);
    this.#write({run: null, at: '', applied, end, mark});
    return end;
  }

  #boundsOf(mark: FileMark | null, stated: Position | null, isLog: boolean): Bounds {
    if (mark === null) return {applied: {}, end: {}};
    const note = this.#note;
    const growth = compare(mark, note?.mark ?? null);
    if (note !== null && growth === 0) return note;
    if (stated !== null) {
      // The snapshot also has the streams that preceded its own.
      const streams = Object.entries(note?.applied ?? {});
      const index = streams.findIndex(([stream]) => stream in stated);
      return {
        applied: {...Object.fromEntries(streams.slice(0, index + 1)), ...stated},
        end: stated,
      };
    }
    if (note === null || !isLog || !(growth > 0)) return {applied: {}, end: unknownEnd};
    // The server has crashed after further writes, which nobody has counted.
    const end = wholeStreams(Object.keys(note.end).length === 0 ? unknownEnd : note.end);
    return {applied: {...note.applied, ...(note.isWhole && !('unknown' in end) && end)}, end};
  }

  get #note(): Note | null {
    try {
      const note = JSON.parse(this.#slot.get() ?? '') as Note;
      return isPosition(note.applied) && isPosition(note.end) ? note : null;
    } catch {
      return null;
    }
  }

  #write(note: Note): void {
    this.#slot.set(JSON.stringify(note));
  }
}

/** Returns a positive number if `one` is the later mark, and NaN if either is missing. */
export function compare(one: FileMark | null, other: FileMark | null): number {
  return one && other ? one[0] - other[0] || one[1] - other[1] : Number.NaN;
}
