/**
 * Tests whether the primary can still flush a commit to its disk. The test write does not wait for
 * any standby. rules/health.ts decides when a test is due, and when it has stalled.
 *
 * `own` is the status of the local server, and `here` is its postmaster process. Between probes,
 * `run.flushProgress` holds the last flush position and for how long it has not changed, and
 * `run.testWrite` holds the test that is still running.
 */

import {Deadline} from '../../../base/os/deadline.ts';
import type {Postmaster} from './postmaster.ts';
import {stallOf, dueTestWrite} from './rules/health.ts';
import type {PgStatus} from './rules/status.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/** How long a probe waits for a test write. */
const briefWaitMs = 1_000;
/**
 * How long to wait for the WAL writer, which flushes within `wal_writer_delay` (200 ms by default).
 */
const writerMs = 3_000;
/**
 * A test write has practically no timeout, so a second one never joins one that hangs in the
 * kernel.
 */
const testWriteMs = 86_400_000;

/**
 * A problem with a test write. `hasFailed` is true only if the write has hung for so long that the
 * primary counts as unable to commit. A write that is slow or returns an error is just a warning.
 */
export interface Stall {
  readonly why: string;
  readonly hasFailed: boolean;
}

/**
 * Tracks the flush position, and returns a stalled or failed test write, or null if there is none.
 * Call it once per probe.
 */
export function trackFlushStall(
  {memory: {run}, resource}: Server,
  {position}: PgStatus,
): Stall | null {
  const nowMs = performance.now();
  const isSame = run.flushProgress?.position === position;
  if (!isSame) run.testWriteFault = null;
  const {sinceMs, probes} = isSame ? run.flushProgress! : {sinceMs: nowMs, probes: 0};
  run.flushProgress = {position, sinceMs, probes: probes + 1};
  const stall = run.testWrite ? stallOf(run.flushProgress, nowMs) : null;
  if (stall === null)
    return run.testWriteFault ? {why: run.testWriteFault, hasFailed: false} : null;
  const seconds = Math.round((nowMs - sinceMs) / 1_000);
  const why = `no commit has reached the disk of ${resource.data} for ${seconds} s`;
  return {why: `${why}: check its storage`, hasFailed: stall === 'stalled'};
}

/** Starts a test write in the background if one is due, and waits briefly for it. */
export async function startTestWriteIfDue(
  server: Server,
  here: Postmaster,
  own: PgStatus,
): Promise<void> {
  const {run} = server.memory;
  // A test of the kind `write` only writes a file, and one of the kind `commit` also flushes WAL.
  const kind =
    run.testWrite || !run.flushProgress
      ? null
      : dueTestWrite(own, run.flushProgress, performance.now());
  if (kind === null) return;
  const restartClock = (): void => {
    run.flushProgress = {
      position: run.flushProgress!.position,
      sinceMs: performance.now(),
      probes: 1,
    };
  };
  restartClock();
  run.testWrite = testWrite(
    server.forBackground(testWriteMs),
    here,
    kind === 'commit' ? own.position : null,
  )
    .catch(asPgFailure)
    .then((end) => {
      run.testWriteFault =
        end instanceof PgFailure ? `a test write has failed: ${end.message}` : null;
      run.testWrite = null;
      restartClock();
    });
  // Waiting here means that the next status query normally finds the connection idle.
  await Deadline.in(briefWaitMs).race(run.testWrite);
}

/**
 * Performs the test write. Unless `position` is null, it returns only once the WAL has been flushed
 * beyond that position.
 */
async function testWrite(server: Server, here: Postmaster, position: number | null): Promise<void> {
  const ask = (command: string): Promise<string> =>
    server.sql(here, [command], {withinMs: Infinity, isLong: false});
  // The data may be on a different disk than the WAL. Backups skip files whose name starts like
  // this.
  await ask(`copy (select where false) to '${server.resource.data}/pgsql_tmp.ha'`);
  if (position === null) return;
  // A commit without changes is flushed by the WAL writer, and is invisible to logical consumers.
  // It could still wait for a standby if it happened to write WAL, for example to prune a page.
  await ask(`select set_config('synchronous_commit', 'local', true), pg_current_xact_id()`);
  const isFlushed = async (): Promise<boolean> =>
    (await ask(`select pg_current_wal_flush_lsn() - '0/0' > ${position}`)) === 't\n';
  if (await server.until(writerMs, isFlushed)) return;
  // A slow WAL writer is not a failure, because clients flush their own commits, as this one does.
  await ask(`select set_config('synchronous_commit', 'local', true),
    pg_logical_emit_message(true, 'ha', '')`);
}
