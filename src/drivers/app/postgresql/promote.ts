/**
 * Promotes a standby, demotes a primary, and stops an instance. Clients have to wait for each of
 * these steps, so they avoid any unnecessary work.
 */

import {allOf, type SyncSet} from '../../../replica/record.ts';
import {mustNotStopForeignServer} from './adopt.ts';
import {candidateOf} from './candidate.ts';
import {staysShutDown} from './disk.ts';
import {
  hasFile,
  isUnmanagedPrimary,
  seemsStandby,
  signalStandby,
  whyDiskUnwritable,
  writeMark,
  writeSettings,
} from './files.ts';
import {launch, restoreWatch, withoutArchive} from './launch.ts';
import {findPostmaster, halt, recoveryOf, reload, running, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {isQueriedStatus, type PgReplicaStatus} from './rules/following.ts';
import type {PrimaryMarker} from './rules/primary-marker.ts';
import {states} from './rules/sqlstates.ts';
import {streamsTo} from './rules/status.ts';
import {lastUsedTimeline, mayKeepTimeline, promotionObstacle} from './rules/promotion.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {foreignText} from './start.ts';
import {reserveTimelines} from './timeline-numbers.ts';
import {shortFiles} from './timelines.ts';

/** The longest time for which the checkpoint before a shutdown may delay it. */
const checkpointMs = 10_000;
/** A checkpoint that is at most this old makes another one before the shutdown unnecessary. */
const checkpointFreshMs = 1_000;
/** The default size of a WAL segment, for when the server cannot be asked. */
const usualSegmentBytes = 16 * 2 ** 20;
/** A promotion that takes longer than this may be blocked by something. */
const normalPromotionMs = 250;
/**
 * Terminates the active sessions if they are blocking WAL replay. Replay would otherwise wait for
 * as long as the user's settings allow, which may be forever.
 */
const endReaders = `select pg_terminate_backend(pid) from pg_stat_activity
  where backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid()
    and exists(select from pg_stat_activity where backend_type = 'startup'
      and (wait_event_type in ('Lock', 'BufferPin') or wait_event like 'RecoveryConflict%'))`;
/**
 * Terminates the slot sync worker. A promotion waits for that worker, which may itself be waiting
 * for a primary that has lost power.
 */
const endSlotSync = `select pg_terminate_backend(pid) from pg_stat_activity
  where backend_type = 'slotsync worker'`;

/**
 * Makes the local replica the primary. Throws if it may lack commits, unless the start is forced. A
 * cleanly shut down primary is restarted on its own timeline if that is safe.
 */
export async function promote(server: Server): Promise<string> {
  const {context, memory} = server;
  // A cleanly shut down primary may have been left shut down on purpose. `here` is then null.
  const here = staysShutDown(server) ? await findPostmaster(server) : await running(server);
  if (here?.isOurs === false) throw new PgFailure('busy', foreignText);
  const candidate = await candidateOf(server, here);
  const {own} = candidate;
  if (own.writes) return 'PostgreSQL writes already';
  const obstacle = promotionObstacle(candidate);
  const isForced = context.forced === true;
  if (obstacle !== null && (obstacle.code !== 'outdated' || !isForced)) {
    throw new PgFailure(obstacle.code, obstacle.detail);
  }
  // These nodes are unreachable, powered off or shut down. If there are any, this is a takeover.
  const downNodes: readonly string[] = [...(context.gone ?? []), ...(context.roles?.out ?? [])];
  const staysOnTimeline =
    here === null && mayKeepTimeline(candidate, isForced && downNodes.length > 0);
  // Commits wait for the standbys in the replication record, which names the synchronous replicas.
  // A restart in place is given no record while the record is being changed. Commits then wait for
  // all standbys until the next probe.
  const awaited = context.record ?? allOf(server.others);
  const lastTimeline = lastUsedTimeline(candidate, isForced);
  server.isTouched = true;
  memory.shutDownPrimary = memory.pendingRepair = null;
  // The primary marker (`mark`) is a file which records that this data has run as the primary (see
  // rules/primary-marker.ts). It must be on disk BEFORE the server accepts writes. It keeps the
  // timeline and flags of an earlier promotion, if this data has not followed anyone since.
  const mark = {
    epoch: Math.max(1, context.epoch),
    timeline: own.mark?.timeline || (staysOnTimeline ? 0 : lastTimeline + 1),
    isAlone: awaited.acks === 0 || own.mark?.isAlone === true,
    isForced: isForced || own.mark?.isForced === true,
    writesSince: own.mark === null ? lastTimeline + 1 : (own.mark.writesSince ?? own.timeline),
  };
  await writeMark(server, mark, {isPromotion: true});
  writeSettings(server, {awaited, ...(!staysOnTimeline && {isPromoting: true})});
  if (staysOnTimeline) await restartAsPrimary(server);
  else await endRecovery(server, here ?? (await launch(server)), own, lastTimeline);
  if (isQueriedStatus(own) && own.isRaised && downNodes.length === 0) {
    // A limit that was raised for the standby can only be lowered by a restart as the primary. A
    // takeover skips that restart to save time.
    await halt(server);
    await launch(server);
  }
  // A standby that has followed this server even before its promotion will acknowledge at once.
  const isFollowed = isQueriedStatus(own) && awaited.copies.some((node) => streamsTo(own, node));
  if (!isFollowed) await stopAwaitingFormerPrimary(server, mark).catch(asPgFailure);
  return `PostgreSQL writes${obstacle === null ? '' : `, although ${obstacle.detail}`}`;
}

/**
 * Releases the commits that wait for the former primary of a switchover, which has yet to restart
 * as a standby. If this fails, or the engine's record comes too late, a probe releases them.
 */
async function stopAwaitingFormerPrimary(server: Server, mark: PrimaryMarker): Promise<void> {
  const {requestRecord, record} = server.context;
  if (requestRecord === undefined) return;
  // The marker must be on disk BEFORE the primary acknowledges a commit that no standby has.
  const [awaited, here] = await Promise.all([
    new Promise<SyncSet | null>(requestRecord),
    findPostmaster(server),
    record?.acks === 1 && writeMark(server, {...mark, isAlone: true}),
  ]);
  if (awaited === null || here === null) return;
  writeSettings(server, {awaited});
  reload(here);
}

/** Starts a cleanly shut down primary as the primary again, without recovery or a new timeline. */
async function restartAsPrimary(server: Server): Promise<void> {
  const signals = ['standby', 'recovery'].map((one) => `${server.resource.data}/${one}.signal`);
  await server.run(['rm', '-f', ...signals], {action: 'start'});
  await createPeerSlots(server, await launch(server));
}

/**
 * Creates the slots that retain the WAL which the other replicas need. A failure is ignored,
 * because each standby also creates its own slot.
 */
async function createPeerSlots(server: Server, here: Postmaster): Promise<void> {
  await server.sql(here, renewSlots(server.others)).catch(asPgFailure);
}

/**
 * Promotes a running standby. It first restarts the server if a truncated WAL segment must be
 * removed (see timelines.ts), and restarts it without the archive if `restore_command` hangs.
 * The new timeline gets a higher number than `lastTimeline`.
 */
async function endRecovery(
  server: Server,
  first: Postmaster,
  own: PgReplicaStatus,
  lastTimeline: number,
): Promise<void> {
  let here = first;
  reload(here);
  // If the server accepts connections, the slots are created BEFORE the promotion, because the
  // promotion's checkpoint removes WAL.
  const [truncatedSegments] = await Promise.all([
    shortFiles(server),
    isQueriedStatus(own) && createPeerSlots(server, here),
  ]);
  if (truncatedSegments.length > 0) {
    await halt(server);
    here = await launch(server);
  }
  await reserveTimelines(server, own.timeline, lastTimeline);
  if (!(await requestPromotion(server, here))) {
    server.context.log('restore_command hangs, so the promotion continues without the archive');
    await halt(server);
    here = await launch(server, [withoutArchive]);
    await reserveTimelines(server, own.timeline, lastTimeline);
    await requestPromotion(server, here);
  }
  if (!isQueriedStatus(own)) await createPeerSlots(server, here);
}

/**
 * Requests the promotion and waits for it to finish. Returns false if `restore_command` hangs. The
 * request also ends a paused or delayed replay. This polls instead of waiting in an SQL statement,
 * because replay could in turn be waiting for that statement.
 */
async function requestPromotion(server: Server, here: Postmaster): Promise<boolean> {
  const {memory, resource} = server;
  const isRecovering = (): Promise<boolean> => hasFile(server, 'standby.signal');
  memory.isPromoting = true;
  const request = ['sh', '-c', ': >"$1/promote" && kill -s USR1 "$2"', 'sh'];
  if (await isRecovering())
    await server.run([...request, resource.data, `${here.pid}`], {action: 'start'});
  const [sinceMs, isStuck] = [performance.now(), restoreWatch(server)];
  let hangs = false;
  const isFinished = await server.until(Infinity, async () => {
    if ((await findPostmaster(server)) === null)
      throw new PgFailure(
        'exited',
        `PostgreSQL exited during its promotion; see ${resource.logFile}`,
      );
    if (!(await isRecovering())) return acceptsWrites(server, here);
    if (performance.now() - sinceMs < normalPromotionMs) return false;
    await server.sql(here, [endReaders, endSlotSync]).catch(asPgFailure);
    return (hangs = isStuck((await recoveryOf(here)).restorer));
  });
  if (!isFinished) throw new PgFailure('timed-out', 'the promotion does not finish');
  memory.isPromoting = hangs;
  return !hangs;
}

/** Returns true if the server responds and has left recovery. */
async function acceptsWrites(server: Server, here: Postmaster): Promise<boolean> {
  const answer = await server
    .sql(here, ['select 1 where not pg_is_in_recovery()'])
    .catch(asPgFailure);
  // An authentication failure will not go away by waiting.
  if (answer instanceof PgFailure && answer.state?.startsWith('28') === true) throw answer;
  return typeof answer === 'string' && answer.trim() === '1';
}

/**
 * Demotes a primary by shutting it down, because PostgreSQL has no other way. The server is
 * restarted as a standby if another node is promoted.
 */
export async function demote(server: Server): Promise<string> {
  const here = await findPostmaster(server);
  if (here === null) return 'PostgreSQL does not run';
  if (await isStandby(server, here)) return 'PostgreSQL is a standby';
  // Clients can keep working during this checkpoint, and it leaves little for the shutdown
  // checkpoint to write.
  const withinMs = Math.min(checkpointMs, server.remainingMs / 8);
  const isCheckpointed = performance.now() - server.memory.checkpointedMs < checkpointFreshMs;
  if (!server.memory.cannotCommit && !isCheckpointed) {
    const end = await server.sql(here, ['checkpoint'], {withinMs}).catch(asPgFailure);
    if (end instanceof PgFailure && (await hasCrashedOnFullDisk(server, end)))
      server.memory.cannotCommit = true;
  }
  return stopInstance(server);
}

/** Runs the checkpoint of `demote` in advance, so that paused clients need not wait for it. */
export async function checkpointAhead(server: Server): Promise<void> {
  const ahead = server.forBackground(checkpointMs);
  const here = await findPostmaster(ahead).catch(asPgFailure);
  if (here === null || here instanceof PgFailure) return;
  const end = await ahead.sql(here, ['checkpoint'], {withinMs: checkpointMs}).catch(asPgFailure);
  if (!(end instanceof PgFailure)) server.memory.checkpointedMs = performance.now();
}

/**
 * Returns true if the checkpoint has failed because the server crashed on its full disk. The server
 * then tries to recover, and can ignore a request for a clean shutdown.
 */
async function hasCrashedOnFullDisk(server: Server, failure: PgFailure): Promise<boolean> {
  if (failure.code !== 'unreachable' && failure.state !== states.notNow) return false;
  return (
    typeof (await whyDiskUnwritable(server, usualSegmentBytes).catch(asPgFailure)) === 'string'
  );
}

/**
 * Returns true if the files show a standby, and the server does not report that it is a primary.
 */
async function isStandby(server: Server, here: Postmaster): Promise<boolean> {
  if (!(await seemsStandby(server))) return false;
  const own = await server.look(here).catch(asPgFailure);
  return own instanceof PgFailure || !own.writes;
}

/** Stops the server in either role. Data that ha manages then starts only as a standby. */
export async function stopInstance(server: Server): Promise<string> {
  server.memory.shutDownPrimary = null;
  const here = await findPostmaster(server);
  const isNew = await isUnmanagedPrimary(server);
  if (here?.isOurs === false && (await mustNotStopForeignServer(server)))
    throw new PgFailure('busy', foreignText);
  await halt(server);
  // A broken disk must not make the stop fail. The next start also creates `standby.signal`.
  if (!isNew) await signalStandby(server).catch(asPgFailure);
  return 'PostgreSQL has ended';
}
