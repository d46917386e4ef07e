/** Proves that the primary can flush a commit. It waits for no standby: see rules/health.ts. */

import {Deadline} from '../../../base/os/deadline.ts';
import type {Postmaster} from './postmaster.ts';
import {stallOf, trialFor} from './rules/health.ts';
import type {Look} from './rules/look.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

/** How long a probe waits for a trial. */
const soonMs = 1_000;
/** The WAL writer flushes within `wal_writer_delay`, by default 200 ms. */
const writerMs = 3_000;
/** No second trial joins one that hangs in the kernel. */
const trialMs = 86_400_000;

export interface Stall {
  readonly why: string;
  readonly hasFailed: boolean;
}

/** Call it once in each probe. Null if nothing is amiss. */
export function stallIn({memory: {run}, resource}: Server, {position}: Look): Stall | null {
  const nowMs = performance.now();
  const isSame = run.flow?.position === position;
  if (!isSame) run.trialFault = null;
  const {sinceMs, probes} = isSame ? run.flow! : {sinceMs: nowMs, probes: 0};
  run.flow = {position, sinceMs, probes: probes + 1};
  const stall = run.trial ? stallOf(run.flow, nowMs) : null;
  if (stall === null) return run.trialFault ? {why: run.trialFault, hasFailed: false} : null;
  const seconds = Math.round((nowMs - sinceMs) / 1_000);
  const why = `no commit has reached the disk of ${resource.data} for ${seconds} s`;
  return {why: `${why}: check its storage`, hasFailed: stall === 'stalled'};
}

export async function tryFlush(server: Server, here: Postmaster, own: Look): Promise<void> {
  const {run} = server.memory;
  const kind = run.trial || !run.flow ? null : trialFor(own, run.flow, performance.now());
  if (kind === null) return;
  const countAnew = (): void => {
    run.flow = {position: run.flow!.position, sinceMs: performance.now(), probes: 1};
  };
  countAnew();
  run.trial = trial(server.apart(trialMs), here, kind === 'commit' ? own.position : null)
    .catch(asTrouble)
    .then((end) => {
      run.trialFault = end instanceof Trouble ? `a trial write has failed: ${end.message}` : null;
      run.trial = null;
      countAnew();
    });
  // So the next look finds the connection free.
  await Deadline.in(soonMs).race(run.trial);
}

/** Ends when the WAL is flushed beyond `position`. */
async function trial(server: Server, here: Postmaster, position: number | null): Promise<void> {
  const ask = (command: string): Promise<string> =>
    server.sql(here, [command], {withinMs: Infinity, isLong: false});
  // The data may have another disk than the WAL. Backups leave out a file with such a name.
  await ask(`copy (select where false) to '${server.resource.data}/pgsql_tmp.ha'`);
  if (position === null) return;
  // A commit without changes is flushed by the WAL writer, and no logical consumer sees it.
  await ask('select pg_current_xact_id()');
  const isFlushed = async (): Promise<boolean> =>
    (await ask(`select pg_current_wal_flush_lsn() - '0/0' > ${position}`)) === 't\n';
  if (await server.until(writerMs, isFlushed)) return;
  // Clients do not need that process: they flush their commits themselves, as this one does.
  await ask(`select set_config('synchronous_commit', 'local', true),
    pg_logical_emit_message(true, 'ha', '')`);
}
