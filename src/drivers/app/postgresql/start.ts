/**
 * Starts the instance, which never comes up as a primary. The data directory is inspected BEFORE
 * the server starts, and is rewound or cloned again if it cannot follow the primary (repair.ts).
 *
 * `leader` is the node of the current primary. The *primary marker* (`mark`) is a file in the data
 * directory which records that this data has run as the primary (rules/primary-marker.ts).
 */

import {allOf} from '../../../replica/record.ts';
import {admit, remotePrimaryStatus} from './admit.ts';
import {installFilesForStart} from './managed-files.ts';
import {dropFormerSettings} from './adopt.ts';
import {replicaStatusFromFiles, type StatusFromFiles} from './disk.ts';
import {
  dataFile,
  isRestoredBackup,
  writePgpass,
  removeMark,
  settingOf,
  signalStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {readOrigin, recordHandover, whyManagedElsewhere} from './handover.ts';
import {launch} from './launch.ts';
import {endStandIn} from './loading.ts';
import {findPostmaster} from './postmaster.ts';
import {dateNow, repairReplica} from './repair.ts';
import {renewSlots} from './replication.ts';
import {
  isWalPrefixOf,
  mayStayShutDown,
  replicaRepairFor,
  type ReplicaRepair,
} from './rules/following.ts';
import type {PgStatus} from './rules/status.ts';
import {primaryMarkerFile, readMark, unpromotedMarker} from './rules/primary-marker.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {endUnusedServer, isUnusedServer, prepareNode} from './unused.ts';

/** The repairs of the data directories whose history need not be compared with the primary's. */
const repairs = {
  none: {method: 'fetch', surplus: 'none', why: 'this node has no replica yet'},
  unused: {method: 'fetch', surplus: 'none', why: "this is only the package's empty database"},
  outgrown: {method: 'fetch', surplus: 'unknown', why: 'the primary has a newer major version'},
} as const satisfies Record<string, ReplicaRepair>;
/** A promotion that is in progress usually finishes within this time. */
const promotionMs = 1_000;

/**
 * Starts the server as a standby. A cleanly shut down primary that is likely to be promoted again
 * is left shut down instead.
 */
export async function startInstance(server: Server): Promise<string> {
  const {memory} = server;
  // The origin is read again, because the data directory may have been replaced.
  const [found] = await Promise.all([findPostmaster(server), readOrigin(server, true)]);
  if (found?.isOurs === true) return 'PostgreSQL is already running';
  const manager = await whyManagedElsewhere(server);
  if (manager !== null) throw new PgFailure('busy', manager.text);
  if (found !== null && !(await isUnusedServer(server))) throw new PgFailure('busy', foreignText);
  memory.shutDownPrimary = null;
  await writePgpass(server);
  await installFilesForStart(server);
  if (found !== null) await endUnusedServer(server, found);
  // Classify the contents of the data directory. This throws if no server may be started on them.
  const {data, leader} = await admit(server, true);
  server.isTouched = true;
  const isUnused = (await prepareNode(server, data !== 'none')) || data === 'unused';
  // If fallback settings have replaced the user's broken files, and those load again, use them.
  await endStandIn(server);
  // Some data is replaced by a clone at once: a package's empty database, an empty directory, or a
  // replica of an older major version (`outgrown`).
  if (isUnused) return repairReplica(server, leader!, repairs.unused, `unused-${dateNow()}`);
  if (data === 'none' || data === 'outgrown') return repairReplica(server, leader!, repairs[data]);
  await recordHandover(server);
  await dropFormerSettings(server);
  if (await isRestoredBackup(server)) await markAsRestored(server);
  // A primary from before ha gets a primary marker, which records that it has accepted writes.
  else if (data === 'newcomer') await writeMark(server, unpromotedMarker);
  await signalStandby(server);
  // The standby gets no upstream until its history has been compared with the primary's.
  writeSettings(server, {awaited: allOf(server.others)});
  const own = await replicaStatusFromFiles(server);
  if (own.isClean && mayStayShutDown(own, server)) {
    memory.shutDownPrimary = own;
    return restingText;
  }
  // Compare the histories, and either repair the replica or choose its upstream.
  const primary = await primaryFor(server, own);
  const repair = primary && ((await repairNeeded(server, own, primary)) ?? memory.pendingRepair);
  memory.pendingRepair = null;
  if (repair) return repairReplica(server, server.remotePrimary!, repair);
  const source = primary === null ? await caughtUpTarget(server, own) : server.remotePrimary;
  if (source !== null) await follow(server, own, source);
  await launch(server);
  return 'PostgreSQL runs as a standby';
}

/**
 * Corrects the primary marker that has come with a backup. The data may have been written to since
 * its recovery, and `writesSince` keeps it recognisable once PostgreSQL has renamed `backup_label`.
 */
async function markAsRestored(server: Server): Promise<void> {
  const mark = readMark(await dataFile(server, primaryMarkerFile));
  await writeMark(server, {...unpromotedMarker, writesSince: mark?.writesSince ?? 1});
}

/** The error for a server that something other than ha has started. */
export const foreignText =
  'PostgreSQL is running, but ha did not start it. Stop it, and disable its unit';
/** The status of a former primary that is left shut down until its promotion. */
export const restingText = 'PostgreSQL stays shut down until a primary has been chosen';

/** Returns the primary's status, or null unless it accepts writes and runs the same database. */
async function primaryFor(server: Server, {system}: StatusFromFiles): Promise<PgStatus | null> {
  if (server.remotePrimary === null) return null;
  let primary = null as PgStatus | PgFailure | null;
  await server.until(promotionMs, async () => {
    primary = await remotePrimaryStatus(server).catch(asPgFailure);
    return !(primary instanceof PgFailure) || primary.code !== 'busy';
  });
  return primary instanceof PgFailure || primary?.system !== system ? null : primary;
}

/**
 * Returns the repair that the stopped replica needs. If the primary no longer has the WAL that it
 * lacks, a `restore_command` may still supply it, so the standby is given a try. The probe notices
 * if that fails.
 */
async function repairNeeded(
  server: Server,
  own: StatusFromFiles,
  primary: PgStatus,
): Promise<ReplicaRepair | null> {
  const isBehind = own.position < primary.oldest;
  // `hasAsked` makes the missing WAL count as a reason for a new clone.
  const hasAsked = isBehind && (await settingOf(server, 'restore_command')) === '';
  return replicaRepairFor({...own, hasAsked}, primary, server.context.roles?.held);
}

/**
 * Returns the target of a switchover if that node already has all WAL that was written here. This
 * node then follows it even before its promotion, because the new primary's commits will wait for
 * this standby.
 */
async function caughtUpTarget(server: Server, own: StatusFromFiles): Promise<string | null> {
  const {heir, record} = server.context.roles ?? {};
  // `heir` is the target. Following it removes the primary marker, which is still needed after a
  // failed switchover if there is no replication record, or if the last promotion was forced.
  if (heir === undefined || record === undefined || !own.isClean || own.mark?.isForced !== false)
    return null;
  const other = await server.look(heir).catch(asPgFailure);
  if (other instanceof PgFailure || other.system !== own.system) return null;
  return other.position >= own.position && isWalPrefixOf(own, other) ? heir : null;
}

/** Configures the stopped replica to stream from `source`, and removes its primary marker. */
async function follow(server: Server, own: StatusFromFiles, source: string): Promise<void> {
  // If this fails, the probe creates the slot later.
  const slot = server.sql(source, renewSlots([server.node])).catch(asPgFailure);
  await Promise.all([slot, own.mark === null ? null : removeMark(server)]);
  writeSettings(server, {awaited: allOf(server.others), follows: source});
}
