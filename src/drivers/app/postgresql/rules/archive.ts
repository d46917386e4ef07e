/**
 * Decides how to keep the WAL archive free of gaps across promotions. On each node, a replication
 * slot retains the WAL that the primary has not archived yet. A new primary passes those files to
 * its own archiver, regardless of what happened to the old primary.
 *
 * The old primary may have archived the first of these files just before it stopped, and a careful
 * archive command rejects a file that already exists. That would block the archiver forever. So a
 * rejected file from an earlier timeline is set aside until the archive has accepted another file,
 * and is then retried. After two such rounds, the file is assumed to be in the archive.
 */

import type {PgStatus} from './status.ts';

/** The slot that retains unarchived WAL. No node's slot can have this name. */
export const archiveSlot = 'ha__archive';

/**
 * A slot that retains no WAL and serves only as a flag. On a primary it means that the archive has
 * a gap. The standbys create the same slot, so the flag survives a promotion.
 */
export const gapSlot = 'ha__gap';
/** The label of the base backups that clone a standby. They do not count as the user's backups. */
export const copyLabel = 'copy for a standby of ha';

export const gapWarning =
  'the archive may lack WAL from before a promotion, so older backups cannot be recovered ' +
  'to the present. Take a new backup. If the archive is complete, run: select ' +
  `pg_drop_replication_slot('${gapSlot}')`;

/**
 * Returns true if the archive would have a gap after this standby's promotion. That is the case if
 * the primary already has a gap, or if the standby's slot does not retain all WAL from `unarchived`
 * on, as after a fresh clone, or after PostgreSQL has invalidated the slot.
 */
export function wouldLeaveGap(
  own: PgStatus,
  {slots}: PgStatus,
  unarchived: number | null,
): boolean {
  if (gapSlot in slots) return true;
  if (unarchived === null) return false;
  if (unarchived < own.oldest) return true;
  // A slot that has been valid all along was only ever advanced over archived WAL.
  const from = own.slots[archiveSlot];
  if (typeof from === 'number' && !(gapSlot in own.slots)) return false;
  // A slot that is missing or invalid is about to be created at the last checkpoint.
  const retained = from ?? own.checkpoint;
  return unarchived < retained - (retained % own.segmentBytes);
}

/** The state of the primary's archiver. `accepted` and `refused` are from `pg_stat_archiver`. */
export interface Archiver {
  /** The files that are waiting to be archived, oldest first. */
  readonly ready: readonly string[];
  readonly accepted: number;
  readonly refused: number;
  /** The last file that failed to be archived, or null if the archiver has succeeded since. */
  readonly lastRefused: string | null;
}

/** What the driver remembers about the archiver from one probe to the next. */
export interface Backlog {
  /**
   * The rejected files that may already be in the archive. `rounds` counts how often a file was set
   * aside. While it is set aside, `since` holds the number of files that were accepted before.
   */
  readonly doubted: ReadonlyMap<string, {readonly rounds: number; readonly since: number | null}>;
  /** The number of archiver failures that have already been handled. */
  readonly refused: number;
  /** The first waiting file, and the time since which the archiver has made no progress. */
  readonly head: {
    readonly name: string;
    readonly accepted: number;
    readonly sinceMs: number;
  } | null;
}

export const noBacklog: Backlog = {doubted: new Map(), refused: 0, head: null};

/** What the caller must do next: set files aside, offer them again, or log that it gave up. */
export interface Step {
  readonly backlog: Backlog;
  readonly setAside: readonly string[];
  readonly offer: readonly string[];
  readonly givenUp: readonly string[];
  /** True if no file is waiting, so a new WAL segment is needed to show that the archive works. */
  readonly needsProof: boolean;
  readonly warning: string | null;
}

const roundsMax = 2;
/** How long failures must last to be reported. PostgreSQL tries three times, a second apart. */
const failsMs = 10_000;
/**
 * How long the archiver may make no progress before that is reported. PostgreSQL does not count a
 * command that hangs or cannot be started as a failure.
 */
const hangsMs = 60_000;

const hex = (digits: string): number => Number.parseInt(digits, 16);
const timelineOf = (name: string): number => hex(name.slice(0, 8));

/** Returns the position at which a WAL segment starts, or null if the name is not a segment's. */
function startOf(name: string, {segmentBytes}: PgStatus): number | null {
  if (!/^[0-9A-F]{24}(?:\.partial)?$/.test(name)) return null;
  return hex(name.slice(8, 16)) * 2 ** 32 + hex(name.slice(16, 24)) * segmentBytes;
}

/**
 * Selects the files that a new primary must archive, from those that it received as a standby.
 * These are the complete segments and history files of its own timeline history, from the WAL
 * position `from` on.
 */
export function inherited(
  received: readonly string[],
  own: PgStatus,
  from: number,
): readonly string[] {
  return received.filter((name) => {
    const at = own.history.findIndex(({timeline}) => timeline === timelineOf(name));
    if (at < 0) return false;
    // A history file belongs to the position at which the previous timeline ends.
    if (name.endsWith('.history')) return at > 0 && own.history[at - 1]!.end >= from;
    // Only a complete segment has a name of 24 characters. It must end within its own timeline.
    const end = (name.length === 24 ? startOf(name, own)! : Infinity) + own.segmentBytes;
    return end > from && end <= own.history[at]!.end;
  });
}

/**
 * Computes the next step from the archiver's current state, as described at the top of the file.
 */
export function stepOf(before: Backlog, archiver: Archiver, own: PgStatus, nowMs: number): Step {
  const {ready, accepted, refused, lastRefused} = archiver;
  const doubted = new Map(before.doubted);
  const [setAside, offer, givenUp]: [string[], string[], string[]] = [[], [], []];
  // Once the archive has accepted another file, a file that was set aside is retried or given up.
  for (const [name, {rounds, since}] of before.doubted) {
    if (since === null && !ready.includes(name)) doubted.delete(name);
    if (since === null || since === accepted) continue;
    (rounds < roundsMax ? offer : givenUp).push(name);
    doubted.set(name, {rounds, since: null});
  }
  // A newly rejected file is set aside only if it is from an earlier timeline.
  const isNewFailure =
    lastRefused !== null && refused !== before.refused && ready.includes(lastRefused);
  if (isNewFailure && timelineOf(lastRefused) < own.timeline) {
    setAside.push(lastRefused);
    doubted.set(lastRefused, {
      rounds: (doubted.get(lastRefused)?.rounds ?? 0) + 1,
      since: accepted,
    });
  }
  // Track how long the first waiting file has been stuck.
  const [name] = ready;
  const isSame = before.head?.name === name && before.head?.accepted === accepted;
  const head = name === undefined ? null : isSame ? before.head : {name, accepted, sinceMs: nowMs};
  const needsProof = name === undefined && [...doubted.values()].some(({since}) => since !== null);
  const warning = warningOf(archiver, nowMs - (head?.sinceMs ?? nowMs));
  return {backlog: {doubted, refused, head}, setAside, offer, givenUp, needsProof, warning};
}

/** Returns a warning if archiving has been failing or stalled for too long, or null. */
function warningOf({ready, lastRefused}: Archiver, stalledMs: number): string | null {
  const fails = lastRefused !== null && ready.includes(lastRefused);
  if (stalledMs < (fails ? failsMs : hangsMs)) return null;
  const how = fails ? 'fails' : 'makes no progress';
  return `archiving of WAL ${how} at ${fails ? lastRefused : ready[0]}; see the PostgreSQL log`;
}

/**
 * Returns the position from which WAL may still be missing from the archive. `pending` lists the
 * files that are not archived yet. `own` must have been read before that list, or a segment that
 * was completed in between would be overlooked.
 */
export function unarchivedFrom(pending: readonly string[], own: PgStatus): number {
  const starts = pending.map((name) =>
    name.endsWith('.history') ? 0 : (startOf(name, own) ?? Infinity),
  );
  return Math.min(own.position - (own.position % own.segmentBytes), ...starts);
}
