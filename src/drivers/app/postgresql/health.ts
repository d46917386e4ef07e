/**
 * Checks the health of the local server for the probes. It provides one status query that the
 * probes share, and tracks for how long the server has been closed or unresponsive.
 */

import {system} from '../../../base/os/system.ts';
import {seemsStandby} from './files.ts';
import {postgresqlHangMs} from '../../traits.ts';
import {findPostmaster, recoveryOf, type Postmaster} from './postmaster.ts';
import type {PgStatus} from './rules/status.ts';
import {closedFor, type Closure} from './rules/health.ts';
import {isDamage, states} from './rules/sqlstates.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {knock} from './session.ts';

/** The probes of one round start within this time of each other, and share a status query. */
const roundMs = 100;
/**
 * The number of probes that must go unanswered. A single one may have spanned a pause of the
 * machine.
 */
const silentProbesMin = 3;

/** Returns the local server's status, and reuses a query that was started in the same round. */
export function localPgStatus(server: Server, here: Postmaster): Promise<PgStatus> {
  const {run} = server.memory;
  const nowMs = performance.now();
  if (!run.look || nowMs - run.look.sinceMs > roundMs)
    run.look = {sinceMs: nowMs, seen: queryStatus(server, here)};
  return run.look.seen;
}

/**
 * Queries the status, and throws if that fails. While the server is starting, recovering or
 * shutting down, `run.closed` records since when, and when its recovery last made progress.
 */
async function queryStatus(server: Server, here: Postmaster): Promise<PgStatus> {
  const {run} = server.memory;
  // A smart shutdown would wait for ha's idle connections.
  if (here.isStopping) server.hangUp(here);
  const seen = await server.look(here).catch(asPgFailure);
  if (!(seen instanceof PgFailure)) {
    run.closed = null;
    return seen;
  }
  if (seen.state === states.notNow) {
    const [work, nowMs] = [await recoveryProgress(server, here), performance.now()];
    const {sinceMs = nowMs, workedMs = nowMs} = run.closed ?? {};
    const hasWorked = work === null || work !== run.closed?.work;
    run.closed = {sinceMs, work, workedMs: hasWorked ? nowMs : workedMs};
  }
  throw seen;
}

/**
 * Returns a fingerprint that changes while a recovery makes progress. Returns null if no recovery
 * is running, or if it is waiting for the disk or for WAL.
 */
async function recoveryProgress(server: Server, here: Postmaster): Promise<string | null> {
  const {processes} = system;
  const {isWaiting, restorer} = await recoveryOf(here);
  // Only a standby can be waiting for WAL. A primary in crash recovery already has all of its WAL.
  if (restorer !== null || (isWaiting && (await seemsStandby(server)))) return null;
  const found = (await processes.childrenOf(here.pid)).map(async (child) => {
    const title = (await processes.wordsOf(child))?.join(' ') ?? '';
    const [, kind] = /^postgres: (?:.*: )?(startup|checkpointer)\b/.exec(title) ?? [];
    const facts = kind === undefined ? null : await processes.factsOf(child);
    return facts === null ? [] : [{...facts, kind, title}];
  });
  const workers = (await Promise.all(found)).flat();
  const recovers = workers.some(({kind}) => kind === 'startup');
  // The process state `D` means that a process is waiting for the disk.
  if (!recovers || workers.some(({state}) => state === 'D')) return null;
  return workers.map((one) => `${one.pid} ${one.title} ${one.cpuMs}`).join();
}

/** Classifies how long the server has been starting, recovering or shutting down. */
export function unavailabilityOf({memory}: Server): Closure {
  const {closed} = memory.run;
  if (!closed || memory.runningActions > 0) return 'brief';
  return closedFor(closed, performance.now());
}

/**
 * Tracks how long the server has been unresponsive. Call it after every probe, with that probe's
 * failure or null, and the time at which the probe began. It returns:
 * - null if the server has responded;
 * - `brief` if the server has not responded, but not for long;
 * - `silent` if it does not accept new connections either;
 * - `hangs` if it has been unresponsive for long enough to count as failed.
 */
export async function trackUnresponsiveness(
  server: Server,
  trouble: PgFailure | null,
  beganMs: number,
): Promise<'brief' | 'silent' | 'hangs' | null> {
  const {run} = server.memory;
  // An ordinary SQL error is a response, and a restart would not fix it. A system error or an
  // internal error counts as no response, because the underlying system may be hanging.
  const isUnanswered =
    trouble !== null &&
    (trouble.state === null || isDamage(trouble.state)) &&
    trouble.code !== 'not-run';
  if (!isUnanswered) {
    run.ignoresConnections = false;
    return (run.silence = null);
  }
  const {sinceMs = beganMs, probes = 0} = run.silence ?? {};
  run.silence = {sinceMs, probes: probes + 1};
  if (trouble.code === 'timed-out' && run.ignoresConnections !== true)
    run.ignoresConnections = await ignoresConnections(server);
  // A server that still accepts connections may only be overloaded, so it gets twice the time.
  const limitMs = (run.ignoresConnections === true ? 1 : 2) * postgresqlHangMs;
  if (probes + 1 >= silentProbesMin && performance.now() - sinceMs >= limitMs) return 'hangs';
  return run.ignoresConnections === true ? 'silent' : 'brief';
}

/** Returns true if the postmaster does not react to a new TCP connection. */
async function ignoresConnections(server: Server): Promise<boolean> {
  const here = await findPostmaster(server).catch(() => null);
  if (here?.address == null) return false;
  return (await knock({host: here.address, port: here.port}, server.context.signal)) === 'silent';
}
