/**
 * Reports whether the PostgreSQL server on this node could be promoted.
 *
 * While another node is the primary, the result is a forecast for `ha status` and for switchovers.
 * `readinessWithPrimary` reports the first of these checks that fails:
 * 1. The primary can be queried, and the local replica can follow it without a rewind or a new
 *    clone.
 * 2. The local disk is writable, and replay is not paused.
 * 3. The standby is connected, has caught up, and is synchronous if it is meant to be.
 * 4. It would serve all of the primary's clients, and has all of its replication slots.
 *
 * While there is no primary, the result helps to choose the next one:
 * 1. The status of the replicas is collected, and `promotionObstacle` says whether the local one
 *    may be promoted.
 * 2. Once the local replica can receive no more WAL, it gets a `score`, by which the nodes compare
 *    their replicas.
 *
 * For example, the primary on node1 fails, and the *replication record*, which resembles Patroni's
 * `/sync` key, says that one of node2 and node3 has every commit. node2 reports no score while it
 * could still receive WAL from node1. After that, the scores show which standby is further.
 *
 * There are three grades of "not ready":
 * - A result with `bars` forbids the promotion, in a failover as well as in a switchover. Only
 *   `--force` overrides it. A result of "unknown" can have `bars` too.
 * - A plain "not ready" blocks a switchover to this node. A failover prefers a node that is ready,
 *   but may still promote this one if there is none.
 * - A result with `isMendedByMove` has the same effect on a failover as a plain one, but does not
 *   block a switchover. The switchover either fixes the fault, or runs a check of its own that
 *   decides (see `clientObstacle`).
 *
 * `own` is the status of the local server, and `here` is its postmaster process. The record's
 * `writer` is the last primary. A *copy* is a replica. In `context.roles`, `living` lists the
 * reachable nodes, and `out` those that are known to be off or shut down.
 */

import {copyReadiness} from '../../../base/common/copy-readiness.ts';
import {isComplete} from '../../../replica/record.ts';
import {notReady, printable, ready, refusal, unknown, type Readiness} from '../../kit.ts';
import {admit, remotePrimaryStatus} from './admit.ts';
import {candidateOf} from './candidate.ts';
import {localReplicaStatus, staysShutDown, replicaStatusFromFiles} from './disk.ts';
import {hasFile, isRestoredBackup, whyDiskUnwritable, readSettings} from './files.ts';
import {localPgStatus} from './health.ts';
import {checkedSettings} from './loading.ts';
import {whyClientsWouldFail} from './client-environment.ts';
import {interruptedConsumers} from './physical-slots.ts';
import {findPostmaster, type Postmaster} from './postmaster.ts';
import {slowReplay} from './replay.ts';
import {lacksConfirmed} from './rules/confirmed.ts';
import {replicaRepairFor, streamErrorIn, type PgReplicaStatus} from './rules/following.ts';
import {standbyOf, identityMismatch} from './rules/status.ts';
import {promotionObstacle, scoreOf, type Candidate} from './rules/promotion.ts';
import {sourceIn} from './rules/settings.ts';
import {states} from './rules/sqlstates.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {lostSlots} from './slots.ts';
import {foreignText} from './start.ts';
import {logOf} from './surroundings.ts';
import {recordLagAndCheckSync} from './standby.ts';
import {lostUnloggedRows} from './unlogged.ts';

/** How long a former primary may take to come back as a standby. */
const rejoinMs = 15_000;

/**
 * Reports whether this node could be promoted. While there is a primary, the local replica is
 * compared with it. Otherwise it is compared with the other replicas, and gets a promotion score.
 * The header of this file explains `bars` and the other grades of the result.
 */
export async function readiness(server: Server): Promise<Readiness> {
  const here = await findPostmaster(server);
  // A primary that was shut down cleanly, and will probably be the primary again, is left shut down
  // on purpose, because starting it as a standby would empty its unlogged tables (`staysShutDown`).
  // It is judged from its files below. Any other stopped server is barred.
  if (here === null && !staysShutDown(server)) {
    // `admit` fails if the server could not start on this data directory, which is more useful to
    // report than the result below. It may query the primary and the other nodes' daemons.
    const failure = await admit(server).catch(asPgFailure);
    if (failure instanceof PgFailure) return unstartable(server, failure);
    return {
      ...unknown('PostgreSQL does not run there yet'),
      bars: true,
      ...(await scoreAfterShutdown(server)),
    };
  }
  if (here?.isOurs === false) return {...notReady(foreignText), bars: true};
  if (here !== null && server.remotePrimary !== null)
    return readinessWithPrimary(server.forBackground(server.remainingMs), here);
  const candidate = await collectCandidate(server, here);
  const {own, record} = candidate;
  const obstacle = own.writes ? null : promotionObstacle(candidate);
  // `isSettled` means that the standby has replayed all its local WAL, so its position is known.
  const mayGetMoreWal = own.isSettled ? mayStillGrow(server, candidate) : !own.writes;
  // Without a replication record no score is reported, because only the last primary may be
  // promoted then, whatever the positions of the standbys are.
  // Nor is one reported for restored data, because it may have continued on a timeline of its own.
  const isRestored =
    candidate.isBackup === true || (candidate.missed !== undefined && own.mark !== null);
  const score = record !== undefined &&
    !mayGetMoreWal &&
    !isRestored && {score: scoreOf(candidate)};
  // `reach` says how far this replica has come: its timeline, WAL position and last commit's age.
  const reach = {era: own.timeline, bytes: own.position, ms: own.replayedAgeMs};
  const measured = {...score, ...(own.isSettled && {reach})};
  if (obstacle !== null) return {...notReady(obstacle.detail), bars: true, ...measured};
  const found = mayGetMoreWal
    ? unknown('its standby may still receive WAL')
    : ready('no eligible standby is further ahead');
  // There is no primary to compare with now, so the last warning of `clientObstacle` is repeated,
  // unless this data was itself the primary (`own.mark`). Another standby may be able to serve more
  // of the clients.
  const warning = own.mark === null && !mayGetMoreWal ? server.memory.warning : null;
  return {...((await localObstacle(server, own)) ?? warning ?? found), ...measured};
}

/** Reports a missing database as an incomplete replica, whatever the replication record says. */
async function unstartable(server: Server, failure: PgFailure): Promise<Readiness> {
  if (failure.code !== 'absent' || (await hasFile(server, 'PG_VERSION'))) throw failure;
  const copy = {writer: null, isWhole: false, lacks: null};
  return {...refusal(failure.message), bars: true, copy};
}

/**
 * Returns the score of the last primary after a clean shutdown. Its final WAL position is read from
 * its files, because the standbys cannot query a server that is stopped.
 */
async function scoreAfterShutdown(server: Server): Promise<Pick<Readiness, 'score'>> {
  if (server.remotePrimary !== null || server.context.roles?.record?.writer !== server.node)
    return {};
  const own = await replicaStatusFromFiles(server);
  const isRestored =
    lacksConfirmed(own, server.context.roles.confirmed) || (await isRestoredBackup(server));
  return own.isClean && !isRestored ? {score: own.position} : {};
}

/**
 * Collects the facts from which `promotionObstacle` and `scoreOf` judge the local replica while
 * there is no primary. These are the replication record and the status of each reachable replica.
 * If another replica has more WAL, `candidateOf` also makes the local standby stream from it.
 *
 * Normally one attempt is enough. But in a switchover to an asynchronous site, the former primary
 * may be the only server that can show that nothing is lost. While its node is reachable and an
 * obstacle remains, this function therefore tries again for up to `rejoinMs`, so that the former
 * primary can come back as a standby.
 */
async function collectCandidate(server: Server, here: Postmaster | null): Promise<Candidate> {
  let candidate: Candidate | undefined;
  await server.until(Math.min(rejoinMs, server.remainingMs / 2), async () => {
    candidate = await candidateOf(server, here);
    const writer = candidate.record?.writer;
    if (writer === undefined || !server.isAsyncSite(writer)) return true;
    return !server.context.roles?.living.includes(writer) || promotionObstacle(candidate) === null;
  });
  return candidate!;
}

/**
 * Returns true if this standby may still receive WAL, so its position is not final. A primary that
 * is merely unreachable keeps running, and may commit with the help of a different standby.
 */
function mayStillGrow(server: Server, {node, own, others, record}: Candidate): boolean {
  if (record === undefined || isComplete(record, node) || !own.receives) return false;
  const {writer} = record;
  if (others.has(writer) || server.context.roles?.out.includes(writer) === true) return false;
  return sourceIn(readSettings(server), server, writer) !== null;
}

/** Returns "not ready" if files are missing, the disk is full or read-only, or replay is paused. */
async function localObstacle(server: Server, own: PgReplicaStatus): Promise<Readiness | null> {
  // After a promotion, a rewind would remove those files from the former primary too.
  const {lostFiles} = server.memory;
  if (lostFiles !== null) return {...notReady(lostFiles), bars: true};
  const full = await whyDiskUnwritable(server, own.segmentBytes);
  if (full !== null) return notReady(full);
  if (!own.isPaused) return null;
  const {user, port} = server.resource;
  return notReady(
    'its replay is paused',
    `runuser -u ${user} -- psql -p ${port} -c 'select pg_wal_replay_resume()'`,
  );
}

/** Checks the readiness of a standby while another node is the primary. */
async function readinessWithPrimary(server: Server, here: Postmaster): Promise<Readiness> {
  const leader = server.remotePrimary!;
  // Wait for a running attempt to point the standby at the primary (standby.ts).
  await server.memory.run.following;
  const own = await localReplicaStatus(server, here, localPgStatus);
  const primary = await remotePrimaryStatus(server).catch(asPgFailure);
  if (primary instanceof PgFailure) {
    // If the failed connection makes this standby miss commits, the primary reports that.
    return unknown(whyUncompared(server, primary));
  }
  const mismatch = identityMismatch(own, primary, leader);
  if (mismatch !== null) return notReady(`its standby ${mismatch}`);
  const repair = replicaRepairFor(own, primary, server.context.roles?.held);
  if (repair !== null) return notReady(repair.why);
  const isInSync = await recordLagAndCheckSync(server, own, primary);
  const localFault = await localObstacle(server, own);
  if (localFault !== null) return localFault;
  const bytes = isInSync ? 0 : (server.memory.run.lagBytes ?? 0);
  // The replica can follow the primary. The remaining checks are whether it is connected, has
  // caught up, is synchronous, would serve all clients, and has all replication slots. `copy`
  // describes it as a consistent replica (`isWhole`) that is `bytes` behind, and `copyReadiness`
  // rates it by whether replication is `flowing` or `cut`.
  const copy = {writer: leader, isWhole: true, lacks: {bytes}};
  if (standbyOf(primary, server.node) === undefined) {
    // A faulty settings file may have kept the server from loading its new `primary_conninfo`.
    const checked = await checkedSettings(server, here).catch(asPgFailure);
    const fault = checked instanceof PgFailure ? null : checked.fault;
    return copyReadiness(copy, 'cut', {why: fault ?? (await whyNotStreaming(server))});
  }
  if (bytes > 0) return copyReadiness(copy, 'flowing');
  if (!isInSync)
    return {
      word: 'behind',
      detail: `its standby is not synchronous yet, so commits on ${leader} do not wait for it`,
      copy,
    };
  const clientFault = await clientObstacle(server, here).catch(asPgFailure);
  if (clientFault instanceof PgFailure)
    return {
      ...unknown(`it is not known which clients it would accept: ${clientFault.message}`),
      copy,
    };
  if (clientFault !== null) return {...clientFault, copy};
  const found = server.isAsyncStandby
    ? {
        ...ready(`its standby follows ${leader} asynchronously, so commits do not wait for it`),
        // The standby had caught up at this check, but may lack any commit that was made since.
        copy: server.isUnnamed(server.node) ? {...copy, lacks: null} : copy,
      }
    : copyReadiness(copy, 'flowing');
  const loses = await Promise.all([
    lostSlots(server, here, primary),
    interruptedConsumers(server, here, primary),
    lostUnloggedRows(server),
  ]).then((texts) => texts.filter(Boolean).join(', and ') || null, asPgFailure);
  if (loses instanceof PgFailure)
    return {...unknown(`it is not known which slots or tables it lacks: ${loses.message}`), copy};
  return loses === null ? found : {...found, loses, detail: `${found.detail}; it lacks ${loses}`};
}

/** Explains why the primary's status could not be queried, with a remedy for a wrong password. */
function whyUncompared({remotePrimary, resource}: Server, {state, message}: PgFailure): string {
  if (state !== states.wrongPassword)
    return `its standby cannot be compared with the primary on ${remotePrimary}: ${message}`;
  const {replicationUser, passwordFile} = resource;
  const remedy = `Make ${passwordFile ?? 'secret.key'} the same on both nodes`;
  return `${remotePrimary} refuses the password of ${replicationUser}. ${remedy}`;
}

/** Returns the reason why the standby is not streaming, which only its log reveals. */
async function whyNotStreaming(server: Server): Promise<string> {
  const logFile = await logOf(server);
  const error = streamErrorIn(await server.run(['tail', '-n', '30', logFile]).catch(() => ''));
  return error === null ? `see ${logFile}` : printable(error, 300);
}

/**
 * Checks whether this standby would serve all of the primary's clients, and do so promptly. A
 * database that serves most clients is better than none, so such a fault blocks a switchover but is
 * otherwise only a warning. A failover to this node remains possible, and read-only clients stay
 * here.
 *
 * As a side effect, this function stores the warning in `server.memory.warning`, or clears it.
 * `readiness` repeats the stored warning once there is no primary left to compare with.
 */
async function clientObstacle(server: Server, here: Postmaster): Promise<Readiness | null> {
  const lack = await whyClientsWouldFail(server, here);
  const found = lack === null ? await slowReplay(server, here) : notReady(lack);
  const warning = found?.word === 'not-ready' ? {...found, isMendedByMove: true as const} : null;
  server.memory.warning = warning;
  // `isMendedByMove` makes the fault a mere warning, so a check for a switchover omits that flag.
  return server.context.isForMove === true ? found : (warning ?? found);
}
