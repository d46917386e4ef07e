/**
 * Keeps the WAL archive free of gaps. On each node a slot keeps the WAL that the primary has not
 * archived. A new primary hands these files to its own archiver, whatever became of the old one.
 *
 * The old one may have archived the first of them in its last moment, and a careful command refuses
 * a file that it has. That would block the archiver for ever. So a refused file of an earlier
 * timeline stands aside until the archive has accepted another one, and is given up after two such
 * rounds.
 */

import type {Look} from './look.ts';

/** No node gets this name from `slotOf`. */
export const archiveSlot = 'ha__archive';

/** It keeps no WAL. On a primary it says that the archive has a gap, and standbys take it over. */
export const gapSlot = 'ha__gap';
/** The copy for a standby is no backup. */
export const copyLabel = 'copy for a standby of ha';

export const gapWarning =
  'the archive may lack WAL from before a promotion, so no older backup reaches the present: ' +
  `take a new backup. If the archive is whole: select pg_drop_replication_slot('${gapSlot}')`;

/** True if the standby lacks WAL that is not archived, as after a fetch. Or if the primary does. */
export function wouldLeaveGap(own: Look, {slots}: Look): boolean {
  return gapSlot in slots || (slots[archiveSlot] ?? Infinity) < own.oldest;
}

export interface Archiver {
  /** The files that wait for it, the oldest first. */
  readonly ready: readonly string[];
  readonly accepted: number;
  readonly refused: number;
  /** Null if it has accepted a file since. */
  readonly lastRefused: string | null;
}

export interface Backlog {
  /** For each file: how often it stood aside, and the count of accepted files if it does now. */
  readonly doubted: ReadonlyMap<string, {readonly rounds: number; readonly since: number | null}>;
  /** The count of refusals that were dealt with. */
  readonly refused: number;
  /** The first file that waits, and since when nothing has moved. */
  readonly head: {
    readonly name: string;
    readonly accepted: number;
    readonly sinceMs: number;
  } | null;
}

export const noBacklog: Backlog = {doubted: new Map(), refused: 0, head: null};

export interface Step {
  readonly backlog: Backlog;
  readonly setAside: readonly string[];
  readonly offer: readonly string[];
  readonly givenUp: readonly string[];
  /** True if only a new file of WAL can show that the archive works. */
  readonly needsProof: boolean;
  readonly warning: string | null;
}

const roundsMax = 2;
/** PostgreSQL tries three times, a second apart. */
const failsMs = 10_000;
/** A command that hangs, or that can not be started, is not counted as a failure. */
const hangsMs = 60_000;

const hex = (digits: string): number => Number.parseInt(digits, 16);
const timelineOf = (name: string): number => hex(name.slice(0, 8));

/** Null for a file that is no segment. */
function startOf(name: string, {segmentBytes}: Look): number | null {
  if (!/^[0-9A-F]{24}(?:\.partial)?$/.test(name)) return null;
  return hex(name.slice(8, 16)) * 2 ** 32 + hex(name.slice(16, 24)) * segmentBytes;
}

/** Of the files that came as a standby, the whole ones of its history from `from` on. */
export function inherited(received: readonly string[], own: Look, from: number): readonly string[] {
  return received.filter((name) => {
    const at = own.history.findIndex(({timeline}) => timeline === timelineOf(name));
    if (at < 0) return false;
    if (name.endsWith('.history')) return at > 0 && own.history[at - 1]!.end >= from;
    const end = (name.length === 24 ? startOf(name, own)! : Infinity) + own.segmentBytes;
    return end > from && end <= own.history[at]!.end;
  });
}

export function stepOf(before: Backlog, archiver: Archiver, own: Look, nowMs: number): Step {
  const {ready, accepted, refused, lastRefused} = archiver;
  const doubted = new Map(before.doubted);
  const [setAside, offer, givenUp]: [string[], string[], string[]] = [[], [], []];
  for (const [name, {rounds, since}] of before.doubted) {
    if (since === null && !ready.includes(name)) doubted.delete(name);
    if (since === null || since === accepted) continue;
    (rounds < roundsMax ? offer : givenUp).push(name);
    doubted.set(name, {rounds, since: null});
  }
  const isNews = lastRefused !== null && refused !== before.refused && ready.includes(lastRefused);
  if (isNews && timelineOf(lastRefused) < own.timeline) {
    setAside.push(lastRefused);
    doubted.set(lastRefused, {
      rounds: (doubted.get(lastRefused)?.rounds ?? 0) + 1,
      since: accepted,
    });
  }
  const [name] = ready;
  const isSame = before.head?.name === name && before.head?.accepted === accepted;
  const head = name === undefined ? null : isSame ? before.head : {name, accepted, sinceMs: nowMs};
  const needsProof = name === undefined && [...doubted.values()].some(({since}) => since !== null);
  const warning = warningOf(archiver, nowMs - (head?.sinceMs ?? nowMs));
  return {backlog: {doubted, refused, head}, setAside, offer, givenUp, needsProof, warning};
}

function warningOf({ready, lastRefused}: Archiver, stillMs: number): string | null {
  const fails = lastRefused !== null && ready.includes(lastRefused);
  if (stillMs < (fails ? failsMs : hangsMs)) return null;
  const how = fails ? 'fails' : 'makes no progress';
  return `archiving of WAL ${how} at ${fails ? lastRefused : ready[0]}: see the log of PostgreSQL`;
}

/** Where the WAL begins that the archive may lack. `own` must be older than `pending`. */
export function unarchivedFrom(pending: readonly string[], own: Look): number {
  const starts = pending.map((name) =>
    name.endsWith('.history') ? 0 : (startOf(name, own) ?? Infinity),
  );
  return Math.min(own.position - (own.position % own.segmentBytes), ...starts);
}
