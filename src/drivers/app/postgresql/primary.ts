/**
 * Implements the probe of the primary resource. Besides checking health, this probe maintains
 * `synchronous_standby_names`, and reports to the engine which standbys have every commit. The
 * engine distributes that report as the replication record ("the record"), by which the nodes
 * decide who may take over.
 *
 * A standby is added to the setting before it is reported, and is removed from the setting only
 * after the record has dropped it. rules/sync-standbys.ts decides each step.
 *
 * A *quorum* is a set of standbys (`copies`) and the number of them that must acknowledge a commit
 * (`acks`). The *primary marker* (`own.mark`) is a file which shows that this data has run as the
 * primary, and whether it may have commits that no standby has (`isAlone`).
 *
 * `own` is the status of the local server, and `here` is its postmaster process, which `isOurs` if
 * ha has started it. `memory.run` holds what the daemon remembers between probes, including each
 * standby's progress (`paces`). In `context.roles`, `living` lists the reachable nodes, and `out`
 * those that are known to be off or shut down.
 */

import {implies, isSameSyncSet, type SyncSet} from '../../../replica/record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {isAcross} from '../../../config/times/sites.ts';
import {answer, Deadline, type ProbeOutcome} from '../../kit.ts';
import {
  dataFile,
  whyDiskUnwritable,
  hasFile,
  isUnmanagedPrimary,
  readSettings,
  seemsStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {reviewInBackground} from './client-environment.ts';
import {trackFlushStall, startTestWriteIfDue} from './flush.ts';
import {unavailabilityOf, localPgStatus} from './health.ts';
import {lossOfPrimary} from './lost-files.ts';
import {findPostmaster, reload, type Postmaster} from './postmaster.ts';
import {ensureReplicationRole} from './replication.ts';
import {archiveSlot} from './rules/archive.ts';
import {confirmedPositionOf} from './rules/confirmed.ts';
import {isStandbyStuck, isOnProbation, withLoss} from './rules/pace.ts';
import {impersonatedNodes} from './rules/physical-slots.ts';
import {standbyOf, streamsTo, type PgStatus} from './rules/status.ts';
import {
  primaryMarkerFile,
  markText,
  unpromotedMarker,
  readMark,
  type PrimaryMarker,
} from './rules/primary-marker.ts';
import {awaitedIn, namesOf} from './rules/settings.ts';
import {isRefusal, states} from './rules/sqlstates.ts';
import {
  isSyncSetStreaming,
  noSyncStandbys,
  overriddenSyncSetting,
  stepToward,
  chooseSyncSet,
  type SyncRepStatus,
} from './rules/sync-standbys.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {foreignText} from './start.ts';
import {maintainPrimary} from './upkeep.ts';
import {watchPrimary} from './watch.ts';
import {namedSyncSet} from '../../../replica/named-standby.ts';

/**
 * How long a probe waits for a checkpoint or a standby. If that is not enough, the next one
 * continues.
 */
const briefWaitMs = 1_000;
/** The time limit of a checkpoint that runs in the background. */
const checkpointMs = 3_600_000;
const downAsStandby = answer('down', 'this server is a standby');

/** Reports whether the local server is a working primary, and adjusts its synchronous standbys. */
export async function probePrimary(server: Server): Promise<ProbeOutcome> {
  const {memory} = server;
  const {run} = memory;
  const background = server.forBackground(server.remainingMs);
  const here = await findPostmaster(server);
  if (here === null) return answer('down', 'PostgreSQL does not run');
  if (!here.isOurs && (await isUnmanagedPrimary(server)))
    return answer('unknown', foreignText, 'busy');
  const hasPrimaryMarker = await hasFile(server, primaryMarkerFile);
  if (here.isOurs && !hasPrimaryMarker && (await seemsStandby(server))) return downAsStandby;
  const own = await localPgStatus(server, here).catch(asPgFailure);
  // The server may be one that pg_upgrade has started, and pg_upgrade waits for all clients to
  // leave.
  if (!here.isOurs) memory.hangUp();
  if (own instanceof PgFailure || !own.writes) {
    if (await seemsStandby(server)) return downAsStandby;
    if (own instanceof PgFailure) return probeWithoutStatus(background, here, own);
    return {...answer('unknown', 'its promotion has not finished', 'busy'), broken: true};
  }
  if (!here.isOurs || own.mark === null) {
    // ha did not promote this server, so its commits cannot be assumed to wait for a standby.
    await updateMarker(server, own, {isAlone: true});
    return {
      ...answer('up', 'this server accepts writes, but ha has not promoted it'),
      quorum: noSyncStandbys,
    };
  }
  // From here on the server is a primary that ha has promoted. `full` is why its disk cannot be
  // written, and `stall` describes a test write that is slow or has failed. Both are normally null.
  const full = await whyDiskUnwritable(server, own.segmentBytes);
  if (!mayManageReplication(server)) return answer('up', 'this server accepts writes');
  const stall = trackFlushStall(server, own);
  // `run.told` is the quorum that was last reported to the engine.
  const hasSyncStandby = (): boolean => (run.told?.acks ?? 0) > 0;
  if (full !== null && hasSyncStandby() && run.hasAskedToMove !== true) {
    // The move is requested before the quorum is adjusted. If the full disk crashes the server now,
    // the standbys lose their connections, and they must not be dropped from the record for that.
    run.hasAskedToMove = true;
    if (overriddenSyncSetting(own, awaitedIn(readSettings(server))) === null)
      return unfitOutcome(full);
  }
  run.hasAskedToMove = full !== null;
  if (stall?.hasFailed === true) return cannotCommit(server, stall.why);
  memory.cannotCommit = false;
  const found = await exclusively(server, () => manageReplication(background, here, own));
  const confirmed = confirmedPositionOf(own, awaitedIn(readSettings(server)));
  run.reported = {position: own.position, atMs: performance.now()};
  const report = {quorum: run.told ?? noSyncStandbys, ...(confirmed && {confirmed})};
  await startTestWriteIfDue(background, here, own);
  if (full !== null && hasSyncStandby()) return {...unfitOutcome(full), ...report};
  const loss = await lossOfPrimary(server, here, report.quorum.copies);
  if (loss?.isReplaceable === true) return {...unfitOutcome(loss.why), ...report};
  return {...upOutcome(found, full ?? stall?.why), ...report, ...(loss && {unserved: loss.why})};
}

/** Returns the outcome for a primary that stays where it is, with its fault if it has one. */
function upOutcome(found: string | PgFailure, fault: string | undefined): ProbeOutcome {
  if (found instanceof PgFailure)
    return {...answer('up', found.message, found.code), impaired: true};
  return {...answer('up', fault ?? found), ...(fault !== undefined && {impaired: true})};
}

/** Returns true if this node owns the service, and no action or other probe is changing it. */
function mayManageReplication({context: {roles}, node, memory}: Server): boolean {
  const isOwner = roles?.primary === node || roles?.promoting === node;
  return isOwner && memory.runningActions === 0 && memory.run.isLeading !== true;
}

/** Runs `work` while other probes are kept from changing the primary's settings. */
function exclusively<Value>(
  {memory: {run}}: Server,
  work: () => Promise<Value>,
): Promise<Value | PgFailure> {
  run.isLeading = true;
  // The shared status is discarded afterwards, so the next probe sees the effect of these changes.
  return work()
    .catch(asPgFailure)
    .finally(() => Object.assign(run, {isLeading: false, look: null}));
}

/**
 * Reports a primary that cannot commit. The service moves if a standby can take over, and otherwise
 * stays, with an alarm.
 */
function cannotCommit({memory}: Server, why: string): ProbeOutcome {
  memory.cannotCommit = true;
  return unfitOutcome(why);
}

/**
 * Handles a primary whose status query has failed. If it merely rejects ha's login, the synchronous
 * standbys are still adjusted. A server that does not respond at all is judged by the instance's
 * probe.
 */
async function probeWithoutStatus(
  server: Server,
  here: Postmaster,
  trouble: PgFailure,
): Promise<ProbeOutcome> {
  if (trouble.state === states.notNow && unavailabilityOf(server) === 'long')
    return cannotCommit(server, trouble.message);
  if (!isRefusal(trouble.state) || (await hasFile(server, 'standby.signal'))) throw trouble;
  const writes = answer('up', 'this server accepts writes, but does not let ha log in', 'degraded');
  if (!here.isOurs || !mayManageReplication(server)) return writes;
  await exclusively(server, async () =>
    adjustSyncStandbys(server, here, await estimateStatus(server)),
  );
  const {told} = server.memory.run;
  return {...writes, ...(told && {quorum: told})};
}

/**
 * Estimates the primary's status by querying its synchronous standbys. That is enough to stop
 * waiting for a standby that is gone, but it never adds a new one.
 */
async function estimateStatus(server: Server): Promise<SyncRepStatus> {
  const awaited = awaitedIn(readSettings(server));
  const living = awaited.copies.filter((node) => server.context.roles?.living.includes(node));
  const standbys = living.map(async (node) => {
    const look = await server.look(node).catch(asPgFailure);
    const streams = look instanceof PgFailure ? look.code !== 'unreachable' : look.receives;
    return {node, streams, isAwaited: true, position: 0};
  });
  const found = {standbys: await Promise.all(standbys), position: 0, commitLevel: 'on'};
  const mark = readMark(await dataFile(server, primaryMarkerFile));
  return {...found, waits: false, names: namesOf(awaited, server.strictFallback), mark};
}

/**
 * Returns the outcome for a primary that runs but cannot do its work, so the service should move.
 */
const unfitOutcome = (detail: string): ProbeOutcome => ({
  ...answer('unknown', detail, 'degraded'),
  unfit: true,
});

/**
 * Moves `synchronous_standby_names` one step towards the desired quorum. Returns the quorum that is
 * now configured (`awaited`) and the desired one (`wanted`).
 */
async function adjustSyncStandbys(
  server: Server,
  here: Postmaster,
  first: SyncRepStatus,
): Promise<Record<'awaited' | 'wanted', SyncSet>> {
  const {context, strictFallback} = server;
  const {run} = server.memory;
  const before = awaitedIn(readSettings(server));
  const working = workingStandbys(server, first, before);
  const naming = context.roles?.naming;
  const wanted = naming === undefined ? working : namedSyncSet(working.copies, naming);
  const isApplied = overriddenSyncSetting(first, before, strictFallback) === null;
  // `shown` is the quorum that is known to have every commit. Nothing is known if one of the user's
  // settings overrides ha's.
  const shown = isApplied ? (run.shown ?? recordedSyncSet(server, before)) : noSyncStandbys;
  const {awaited, ...known} = stepToward(wanted, {awaited: before, shown}, context.record);
  // This updates `run.shown`, and the quorum to report (`run.told`).
  Object.assign(run, known, {position: first.position});
  run.proposedMs = isSameSyncSet(awaited, wanted) ? null : (run.proposedMs ?? performance.now());
  // Commits are not waiting for any standby, so `awaitSyncCheckpoint` will need a new checkpoint
  // (`run.barrier`).
  if (!isApplied || before.acks === 0) run.barrier = null;
  // Each loss is counted, so that a flapping standby is not added back at once.
  const kept = [...awaited.copies, ...working.copies];
  for (const node of before.copies.filter((one) => !kept.includes(one))) {
    const pace = run.paces?.get(node);
    if (pace !== undefined) run.paces!.set(node, withLoss(pace, performance.now()));
  }
  // A node that was shut down or powered off returns by booting, which does not count as flapping.
  for (const node of context.roles?.out ?? []) run.paces?.delete(node);
  // The marker must be on disk BEFORE the primary acknowledges a commit that no standby has.
  if (awaited.acks === 0 || !isApplied) await updateMarker(server, first, {isAlone: true});
  if (writeSettings(server, {awaited}) || first.names !== namesOf(awaited, strictFallback))
    reload(here);
  return {awaited, wanted};
}

/**
 * Performs the primary's periodic duties, and returns a description of its replication. It adjusts
 * the synchronous standbys, and maintains the replication role, the slots and the archive.
 */
async function manageReplication(
  server: Server,
  here: Postmaster,
  first: PgStatus,
): Promise<string> {
  const {others, context, resource} = server;
  const {run} = server.memory;
  run.impersonated = impersonatedNodes(first, others, resource.physicalSlots ?? []);
  const {strictFallback} = server;
  const told = run.told;
  watchPrimary(server, here);
  const {awaited, wanted} = await adjustSyncStandbys(server, here, first);
  // Disconnect the nodes that are known to be off, and wait for the server to load the new quorum.
  const dead = (context.roles?.out ?? []).filter((node) => standbyOf(first, node) !== undefined);
  if (dead.length > 0) await server.sql(here, dead.map(disconnect));
  let own = first;
  const isLoaded = (): boolean => own.names === namesOf(awaited, strictFallback);
  if (!isLoaded())
    await server.until(briefWaitMs, async () => ((own = await server.look(here)), isLoaded()));
  const isQuorumActive = isSameSyncSet(awaited, wanted) && isSyncSetStreaming(own, awaited);
  if (isQuorumActive) await confirmSyncSet(server, here, own, awaited);
  // pg_rewind needs a checkpoint on the new timeline. It is postponed while commits are blocked,
  // because it would delay the change of settings that releases them.
  if ((isQuorumActive || awaited.acks === 0) && own.checkpointTimeline !== own.timeline)
    run.checkpoint ??= run.barrier ?? checkpoint(server, here);
  await ensureReplicationRole(server, here, own);
  // Commits are blocked until this report is in the record, so the upkeep is left to the next
  // probe.
  const isNewReport = told === undefined || !isSameSyncSet(told, run.told!);
  if (isNewReport && !isSameSyncSet(awaited, wanted)) return 'commits wait for a new record';
  // An unchanged status needs no upkeep, except that the archiver progresses without changing it,
  // and that it does not show the slots of `physical_slots`.
  if (own !== run.lastMaintained || archiveSlot in own.slots || resource.physicalSlots)
    await maintainPrimary(server, here, own);
  run.lastMaintained = own;
  // Finally, report a fault in the server's files, or a setting that overrides ha's.
  const setting = overriddenSyncSetting(own, awaited, strictFallback);
  const fault = reviewInBackground(server, here, setting !== null, own.rules?.loaded);
  if (fault !== null) throw new PgFailure('degraded', fault);
  if (setting !== null && others.length > 0) {
    throw new PgFailure(
      'mismatch',
      `${setting} does not have the value that ha needs. Reset it, and reload PostgreSQL`,
    );
  }
  const {copies, acks} = awaited;
  const some = acks < copies.length ? `${acks} of ` : '';
  if (acks > 0) return `each commit goes to ${some}${copies.join(', ')}`;
  return strictFallback === null
    ? 'this server commits without a synchronous standby'
    : 'commits wait for any standby';
}

/** Returns the quorum of all standbys that commits can wait for, without stuck or flapping ones. */
function workingStandbys(server: Server, own: SyncRepStatus, awaited: SyncSet): SyncSet {
  const {service, roles} = server.context;
  const others = server.awaitable;
  // If clients cannot reach this primary, dropping a stuck standby would help nobody, and would
  // prevent the service from moving to that standby.
  const isUrgent = own.waits && roles?.isCutOff !== true;
  // A probation spares no commit a wait if strict mode makes it wait for that standby anyway.
  const hasProbation = server.strictFallback === null || awaited.acks > 0;
  const isFit = (node: NodeName): boolean => {
    if (server.memory.run.impersonated?.includes(node) === true) return false;
    const pace = server.memory.run.paces?.get(node);
    // A synchronous standby is dropped only if it is stuck while commits wait. Any other standby is
    // added only if it is neither stuck nor on probation after flapping.
    if (awaited.copies.includes(node)) return !(isUrgent && isStandbyStuck(pace, own, node));
    return (
      pace === undefined ||
      !(isStandbyStuck(pace, own, node) || (hasProbation && isOnProbation(pace, performance.now())))
    );
  };
  return chooseSyncSet(own, {
    others: others.filter(isFit),
    awaited: awaited.copies,
    living: roles?.living ?? [],
    out: roles?.out ?? [],
    earlier: server.memory.run.position ?? 0,
    // A takeover must not depend on a response from the other site.
    needsAll: others.some((node) => isAcross(service, server.node, node)),
  });
}

/**
 * Returns the quorum that the record guarantees, which is the starting point for a new daemon or a
 * new primary. It is empty if the record is another primary's, or if `awaited` does not imply it.
 */
function recordedSyncSet({context, node}: Server, awaited: SyncSet): SyncSet {
  const record = context.roles?.record;
  if (record?.writer !== node || !implies(awaited, record)) return noSyncStandbys;
  return {copies: record.copies, acks: record.acks};
}

/**
 * Returns SQL that terminates a node's WAL sender. The connection of a node that has lost power
 * would otherwise keep its slot active, and delay a shutdown.
 */
function disconnect(node: string): string {
  return `select pg_terminate_backend(pid) from pg_stat_replication
    where application_name = '${node}'`;
}

/**
 * Verifies that the quorum `awaited` has every commit, and if so, updates the marker and the report
 * for the record. The quorum has every commit once its standbys have received all WAL that was
 * written before commits began to wait for them.
 */
async function confirmSyncSet(
  server: Server,
  here: Postmaster,
  own: PgStatus,
  awaited: SyncSet,
): Promise<void> {
  const {run} = server.memory;
  const shown = run.shown ?? noSyncStandbys;
  if (!implies(shown, awaited)) {
    if (shown.acks === 0 && !(await awaitSyncCheckpoint(server, here))) return;
    // The target is the primary's position at the first query, because the primary keeps writing.
    let end: number | undefined;
    const hasAll = await server.until(briefWaitMs, async () => {
      const now = await server.look(here);
      return isSyncSetStreaming(now, awaited, (end ??= now.position));
    });
    if (!hasAll) return;
  }
  // A forced promotion stops mattering once every other node streams from this primary.
  const allFollow = server.others.every((node) => streamsTo(own, node));
  await updateMarker(server, own, {isAlone: false, ...(allFollow && {isForced: false})});
  run.shown = run.told = awaited;
}

/**
 * Returns true once a checkpoint has finished since synchronous replication was turned on. Commits
 * only start to wait after the checkpointer has reloaded the settings, and a finished checkpoint
 * shows that it has.
 */
async function awaitSyncCheckpoint(server: Server, here: Postmaster): Promise<boolean> {
  const {run} = server.memory;
  run.barrier ??= checkpoint(server, here);
  const isPassed = await Deadline.in(briefWaitMs).race(run.barrier, null);
  if (isPassed === false) run.barrier = null;
  return isPassed === true;
}

/** Starts a checkpoint in the background, and resolves to whether it has succeeded. */
function checkpoint(server: Server, here: Postmaster): Promise<boolean> {
  const made = server.forBackground(checkpointMs).sql(here, ['checkpoint'], {withinMs: Infinity});
  return made.then(
    () => true,
    () => false,
  );
}

/**
 * Changes fields of the primary marker (see rules/primary-marker.ts), and creates it if it is
 * missing.
 */
async function updateMarker(
  server: Server,
  {mark}: SyncRepStatus,
  change: Partial<PrimaryMarker>,
): Promise<void> {
  const next = {...(mark ?? unpromotedMarker), ...change};
  if (mark === null || markText(next) !== markText(mark)) await writeMark(server, next);
}
