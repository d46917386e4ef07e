/**
 * Decides when a running server counts as failed. All times are from the monotonic clock.
 *
 * A server can fail in two ways that leave its process running: it keeps rejecting connections
 * (`Closed`), or, as a primary, it can no longer write WAL (`Flow`). An idle primary writes no WAL
 * either, so the probe makes a test write when the flush position stands still, and times that
 * write.
 */

import type {PgStatus} from './status.ts';

/**
 * A primary that cannot commit for this long fails over to a standby. The limit is generous because
 * the move itself takes several seconds.
 */
const noCommitMsMax = 30_000;
/** A recovery that makes no progress for this long is restarted. */
const stuckMsMax = 60_000;
/** A write that the disk has not completed after this long is reported. */
const slowMs = 10_000;
/**
 * The number of probes that must see a stall. A single one may have spanned a pause of the machine.
 */
const probesMin = 3;
/**
 * How long the flush position may stay unchanged before a test write is made. `idle` applies if all
 * WAL is flushed, and `owing` if some is not.
 */
const testAfterMs = {idle: 15_000, owing: 2_000};
/** Every possible size of a WAL page is a multiple of this. */
const walPageBytesMin = 1_024;
/** The size of the longest header of a WAL page. */
const walPageHeaderBytesMax = 40;

/** Tracks a server that rejects connections because it is starting, recovering or shutting down. */
export interface Closed {
  readonly sinceMs: number;
  /** A fingerprint of the recovery's progress at the last check. `workedMs` is when it changed. */
  readonly work: string | null;
  readonly workedMs: number;
}

export type Closure = 'brief' | 'long' | 'stuck';

/** Classifies how long a server has been rejecting connections, and whether it is stuck. */
export function closedFor({sinceMs, workedMs}: Closed, nowMs: number): Closure {
  if (nowMs - workedMs >= stuckMsMax) return 'stuck';
  return nowMs - sinceMs >= noCommitMsMax ? 'long' : 'brief';
}

/**
 * Returns true if the authentication rules have changed, so a login that used to work may now fail.
 */
export function hasNewRules(former: PgStatus['rules'], now: PgStatus['rules']): boolean {
  if (former === null || now === null) return false;
  // The server has reloaded, and its authentication files were changed after the previous load. The
  // time of that load is rounded down, because the files' times are in whole seconds.
  const isLoaded = now.loaded !== former.loaded && now.changed >= Math.floor(former.loaded);
  return isLoaded || now.mayLogIn !== former.mayLogIn;
}

/** Tracks the progress of a primary's WAL flushes across probes. */
export interface Flow {
  /** The WAL flush position, in bytes. */
  readonly position: number;
  /** When the flush position last advanced, or a test write last began or ended. */
  readonly sinceMs: number;
  /** The number of probes that have seen this position since then. */
  readonly probes: number;
}

/**
 * Returns the kind of test write that is due, or null if none is. No test is needed while clients'
 * commits advance the flush position. With `archive_timeout`, every test commit on an idle database
 * would add a segment to the archive, so the test only writes a file unless there is unflushed WAL.
 */
export function dueTestWrite(own: PgStatus, flow: Flow, nowMs: number): 'commit' | 'write' | null {
  // At a page boundary, the insert position is ahead by the page header even if the page is empty.
  const headerBytes = own.position % walPageBytesMin === 0 ? walPageHeaderBytesMax : 0;
  const hasUnflushedWal = own.inserted > own.position + headerBytes;
  if (nowMs - flow.sinceMs < testAfterMs[hasUnflushedWal ? 'owing' : 'idle']) return null;
  return hasUnflushedWal || !own.archivesByTime ? 'commit' : 'write';
}

/**
 * Classifies a test write that has not finished yet, and returns null if it is not overdue. Any WAL
 * that is flushed in the meantime restarts the clock.
 */
export function stallOf({sinceMs, probes}: Flow, nowMs: number): 'slow' | 'stalled' | null {
  if (probes < probesMin || nowMs - sinceMs < slowMs) return null;
  return nowMs - sinceMs < noCommitMsMax ? 'slow' : 'stalled';
}
