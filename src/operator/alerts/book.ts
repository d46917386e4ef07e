/**
 * Each node keeps a list of faults. The list records when each fault began and ended, and which
 * node sent which alert about it. All nodes can see the same fault, so they tell each other which
 * alerts they have sent, to avoid duplicates. If the sending node fails, another node sends the
 * alert.
 */

import {backoff} from '../../base/common/backoff.ts';
import {limits} from '../../base/common/limit-table.ts';
import {absences, isOfAbsence} from '../../base/common/outage.ts';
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
  /** The message that the receiver has refused for good, and when. */
  readonly refused?: {readonly what: string; readonly atMs: number} | undefined;
  /** The receiver has asked to get nothing before this time. */
  readonly quietMs?: number | undefined;
}

export interface Entry {
  /**
   * The fault's id, which appears in its alerts. At first each node generates its own id. When one
   * node sends an alert, the other nodes adopt that node's id.
   */
  readonly id: string;
  readonly cause: Cause;
  /** What the first alert said. Its all-clear names the same, however the reason has changed. */
  readonly toldAs?: Cause | undefined;
  readonly sinceMs: number;
  /** The time since then that does not count: the fault was gone, or the clock has stepped. */
  readonly absentMs?: number;
  /** Since when this node does not see the fault, although it may last. */
  readonly hiddenMs?: number | null;
  /** The node that has told of the fault, if this node has never seen it. */
  readonly seenBy?: string | undefined;
  /** The time when the fault disappeared. Null while it lasts. */
  readonly goneMs: number | null;
  /**
   * The time when the fault was declared over, or null if it is not over yet. A fault is declared
   * over only after it has been absent for a while (`awayMs`).
   */
  readonly overMs: number | null;
  /** How often the fault has returned after an alert. */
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
 * maximum of that time, in ms. The time doubles whenever the fault returns after an alert, so that
 * a flapping fault does not cause a flood of alerts.
 */
const awayMs = [15_000, 900_000] as const;
/** So many outages in a row end without that delay, so that the next one gets its own alert. */
const promptOutages = 3;
/**
 * How long an entry is kept after its fault is over, ms. During this time `ha alert list` shows it,
 * and the other nodes can read which alerts were sent.
 */
export const keptMs = 3_600_000;
/** An undelivered alert is retried until this many ms after its fault is over. */
const triedMs = 24 * keptMs;
const entriesMax = limits.running.alertFaults.most;

export interface Sight {
  readonly causes: readonly Cause[];
  readonly nowMs: number;
  /** The time since the last look, by the clock, and the part of it by which the clock stepped. */
  readonly pauseMs?: number;
  readonly stepMs?: number;
  readonly newId: () => string;
  /** True if a fault that is not among the causes is not known to be over. */
  readonly mayLast?: (entry: Entry) => boolean;
  /** True if it is gone, but the status does not trust that yet. Its next return adds up. */
  readonly isOnTrial?: (entry: Entry) => boolean;
  /** True if some node may not know yet that the all-clear was sent. */
  readonly isAwaited?: (entry: Entry) => boolean;
}

/**
 * Filters the saved faults after a restart of the daemon. A fault is kept if it is over, or
 * if an alert about it was sent or attempted. Any other fault may have disappeared while the
 * process was down, and keeping it could cause a needless alert. So it is dropped. If it still
 * exists, the next check records it as a new fault.
 */
export function resume(book: readonly Entry[]): readonly Entry[] {
  return book.filter((entry) => entry.overMs !== null || isTried(entry)).map(withoutRefusals);
}

export function withoutRefusals(entry: Entry): Entry {
  const tellings = Object.entries(entry.tellings).map(
    ([alert, telling]) => [alert, {...telling, refused: undefined}] as const,
  );
  return {...entry, tellings: Object.fromEntries(tellings)};
}

export const hasSaid = ({tellings}: Entry, word: Telling['said']): boolean =>
  Object.values(tellings).some(({said}) => said === word);

export const isTried = ({tellings}: Entry): boolean =>
  Object.values(tellings).some(({said, tries}) => said !== 'nothing' || tries > 0);

/** For how long the fault was really there. */
export function lastedMs({sinceMs, absentMs = 0, goneMs}: Entry, nowMs: number): number {
  return Math.max(0, (goneMs ?? nowMs) - sinceMs - absentMs);
}

/** What is already over when it is found, such as a move. */
export interface Happening {
  readonly cause: Cause;
  readonly sinceMs: number;
  readonly endMs: number;
}

export const isEvent = ({cause}: Pick<Entry, 'cause'>): boolean =>
  cause.kind === 'MOVED' || cause.kind === 'OUTAGE';

/** Adds the events that the list does not have yet. */
export function withEvents(
  book: readonly Entry[],
  events: readonly Happening[],
  {nowMs, newId}: Pick<Sight, 'nowMs' | 'newId'>,
): readonly Entry[] {
  const fresh = events
    .filter(({cause}) => !book.some((entry) => entry.cause.key === cause.key))
    .map(({cause, sinceMs, endMs}): Entry => {
      const times = {sinceMs, hiddenMs: null, goneMs: endMs, overMs: nowMs};
      return {id: newId(), cause, ...times, returns: 0, tellings: {}};
    });
  return [...book, ...fresh];
}

/** Updates the entries with the faults that this node sees now. */
export function observe(book: readonly Entry[], sight: Sight): readonly Entry[] {
  const {causes, nowMs, newId} = sight;
  const seen = new Map(causes.map((cause) => [cause.key, cause]));
  const kept = book
    .map((entry) => updated(entry, seen.get(entry.cause.key), sight))
    .filter((entry) => !isPast(entry, sight));
  for (const {cause, overMs} of kept) if (overMs === null) seen.delete(cause.key);
  const fresh = [...seen.values()].map((cause): Entry => {
    const former = kept.findLast((entry) => entry.cause.key === cause.key);
    const returns = former === undefined ? 0 : former.returns + Number(isTried(former));
    const times = {sinceMs: nowMs, hiddenMs: null, goneMs: null, overMs: null};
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

/** The time of these faults counts on through the tries to start the service. */
const ofStarts = new Set([...absences, 'START_FAILED']);

function updated(entry: Entry, cause: Cause | undefined, sight: Sight): Entry {
  const {nowMs, stepMs = 0, mayLast} = sight;
  // An alert stays the one of its fault until its all-clear has gone out.
  const isOpen = hasSaid(entry, 'problem') && !hasSaid(entry, 'clear');
  if (entry.overMs !== null && !isOpen) return entry;
  const {goneMs} = entry;
  const returns = entry.returns + Number(goneMs !== null && isTried(entry));
  const absentMs = (entry.absentMs ?? 0) + (goneMs === null ? stepMs : nowMs - goneMs);
  const lasting = {...entry, goneMs: null, overMs: null, returns, absentMs};
  if (cause !== undefined) {
    // The time in which it was planned does not count, for example while a copy catches up.
    const isAnew = entry.cause.isPlanned && !cause.isPlanned && !isTried(entry);
    const seen = {cause, hiddenMs: null, seenBy: undefined};
    return {...lasting, ...seen, ...(isAnew && {sinceMs: nowMs, absentMs: 0})};
  }
  const isHidden = (isTried(entry) || ofStarts.has(entry.cause.kind)) && mayLast?.(entry) === true;
  return isHidden ? {...lasting, hiddenMs: entry.hiddenMs ?? nowMs} : absent(entry, sight);
}

function absent(entry: Entry, {nowMs, pauseMs = 0, isOnTrial}: Sight): Entry {
  const goneMs = Math.min(entry.goneMs ?? nowMs, nowMs);
  // It counts until the last look that has seen it.
  const uncountedMs = entry.goneMs === null ? pauseMs : goneMs - entry.goneMs;
  const absentMs = (entry.absentMs ?? 0) + uncountedMs;
  const isNews = isOfAbsence(entry.cause.kind) && entry.returns < promptOutages;
  const returns = isNews || !isTried(entry) ? 0 : entry.returns;
  const isOver = !isOnTrial?.(entry) && nowMs - goneMs >= backoff(awayMs[0], returns, awayMs[1]);
  return {...entry, goneMs, absentMs, overMs: entry.overMs ?? (isOver ? nowMs : null)};
}

function isPast(entry: Entry, {nowMs, isAwaited}: Sight): boolean {
  const {overMs, tellings} = entry;
  if (overMs === null) return false;
  const waits = Object.values(tellings).some(({said, tries}) => said === 'problem' || tries > 0);
  if (nowMs - overMs <= (waits ? triedMs : keptMs)) return false;
  return !hasSaid(entry, 'clear') || isAwaited?.(entry) !== true;
}
