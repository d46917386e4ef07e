/**
 * Starts the instance, which never comes up as a primary. The data directory is inspected BEFORE
 * the server starts, and is rewound or cloned again if it cannot follow the primary. That work is
 * done under a different directory name, so a power cut never leaves a half-finished data
 * directory.
 *
 * `leader` is the node of the current primary. The *primary marker* (`mark`) is a file in the data
 * directory which records that this data has run as the primary (rules/primary-marker.ts).
 */

import {dirname} from 'node:path';
import {allOf} from '../../../base/common/copy-record.ts';
import {admit, remotePrimaryStatus} from './admit.ts';
import {restoreBackup} from './backup.ts';
import {installFilesForStart} from './managed-files.ts';
import {dropFormerSettings} from './adopt.ts';
import {replicaStatusFromFiles, type StatusFromFiles} from './disk.ts';
import {
  hasFile,
  writePgpass,
  readControl,
  removeMark,
  settingOf,
  signalStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {readOrigin, recordHandover, recordLayout, whyManagedElsewhere} from './handover.ts';
import {launch} from './launch.ts';
import {endStandIn} from './loading.ts';
import {discardOld, moveIntoRealLocations, makeRoom, noteWalPlace} from './places.ts';
import {findPostmaster, halt} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {copyLabel} from './rules/archive.ts';
import {
  isWalPrefixOf,
  mayStayShutDown,
  replicaRepairFor,
  type ReplicaRepair,
} from './rules/following.ts';
import type {PgStatus} from './rules/status.ts';
import {unpromotedMarker} from './rules/primary-marker.ts';
import {connectionTo} from './rules/settings.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {baseBackupObserver, runTransfer, type Transfer} from './transfer.ts';
import {endUnusedServer, isUnusedServer, prepareNode} from './unused.ts';

const upgradeRepair: ReplicaRepair = {method: 'keep', why: 'the primary has a newer major version'};
const logged = {action: 'start'} as const;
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
  if (manager !== null) throw new PgFailure('busy', manager);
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
  if (isUnused) return cloneStandby(server, leader!, `unused-${dateNow()}`);
  if (data === 'none') return cloneStandby(server, leader!, 'old');
  if (data === 'outgrown') return repairReplica(server, leader!, upgradeRepair);
  await recordHandover(server);
  await dropFormerSettings(server);
  // A primary from before ha gets a primary marker, which records that it has accepted writes.
  if (data === 'newcomer') await writeMark(server, unpromotedMarker);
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

/** The error for a server that something other than ha has started. */
export const foreignText =
  'PostgreSQL is running, but ha did not start it. Stop it, and disable its unit';
/** The status of a former primary that is left shut down until its promotion. */
export const restingText = 'PostgreSQL is shut down, and will start as the primary';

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
  return replicaRepairFor({...own, hasAsked}, primary);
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

/**
 * Rewinds or clones the replica, and starts it. A failed rewind falls back to a clone. The method
 * `keep` is a clone that keeps the old data directory permanently.
 */
async function repairReplica(
  server: Server,
  leader: string,
  {method, why}: ReplicaRepair,
): Promise<string> {
  server.context.log(why);
  if (method === 'rewind') {
    await awaitCheckpoint(server);
    const left = await rewind(server, leader).catch(asPgFailure);
    if (left === null) return `this server was rewound, and follows ${leader}`;
    server.context.log(
      `the rewind did not help: ${left instanceof PgFailure ? left.message : left.why}`,
    );
  }
  return cloneStandby(server, leader, method === 'keep' ? `kept-${dateNow()}` : 'old');
}

const dateNow = (): string => new Date().toISOString().replaceAll(/:|\..*/g, '');

/**
 * Waits for the primary's first checkpoint on its new timeline, because pg_rewind takes the
 * primary's timeline from its last checkpoint.
 */
async function awaitCheckpoint(server: Server): Promise<void> {
  server.context.report?.(`waiting for a checkpoint on ${server.remotePrimary} before the rewind`);
  const isMade = await server.until(Infinity, async () => {
    const {timeline, checkpointTimeline} = await remotePrimaryStatus(server);
    return timeline === checkpointTimeline;
  });
  if (!isMade) throw new PgFailure('timed-out', 'the primary has made no checkpoint yet');
}

/**
 * Rewinds the replica with pg_rewind and starts it. Returns the repair that it still needs, if any.
 */
async function rewind(server: Server, leader: string): Promise<ReplicaRepair | null> {
  const {data} = server.resource;
  const old = `${data}.old`;
  const [{state, limits}, restore] = await Promise.all([
    readControl(server),
    settingOf(server, 'restore_command'),
    server.sql(leader, renewSlots([server.node])),
  ]);
  await noteWalPlace(server);
  await discardOld(server);
  await renameDurably(server, data, old);
  if (state !== 'shut down') await recover(server, old, limits);
  const source = `--source-server=${connectionTo(server, leader)}`;
  const words = ['-D', old, source, '--no-ensure-shutdown'];
  if (restore !== '') {
    // pg_rewind looks for `restore_command` in these two files, and afterwards replaces both with
    // the primary's.
    const script = 'cd "$1" && : >postgresql.conf && cat >postgresql.auto.conf';
    const input = `restore_command = '${restore.replaceAll(/['\\]/g, '$&$&')}'\n`;
    await server.run(['sh', '-c', script, 'sh', old], {input});
    words.push('--restore-target-wal');
  }
  try {
    await runProgram(server, ['pg_rewind', ...words], {title: `rewinding from ${leader}`});
  } catch (error) {
    // An interrupted rewind leaves a mix of both nodes' files. ha never starts `DATA.old`, and
    // without its control file nobody else can start it by mistake.
    const control = `${old}/global/pg_control`;
    await server.run(['mv', control, `${control}.rewind-failed`], logged).catch(asPgFailure);
    throw error;
  }
  await activateDataDirectory(server, old, leader);
  return replicaRepairFor(await replicaStatusFromFiles(server), await remotePrimaryStatus(server));
}

/**
 * Runs crash recovery, because pg_rewind needs a data directory that has replayed all its WAL and
 * was shut down cleanly. Single-user mode keeps clients out. `wal_keep_size` preserves the WAL,
 * because pg_rewind reads it from before the point of divergence.
 */
async function recover(
  server: Server,
  copy: string,
  limits: readonly (readonly [string, number])[],
): Promise<void> {
  const script = 'cd "$1" && rm -rf standby.signal recovery.signal pg_replslot/*';
  await server.run(['sh', '-c', script, 'sh', copy], logged);
  const own = ['config_file=/dev/null', 'wal_log_hints=on', 'wal_keep_size=1TB'];
  const settings = [...own, ...limits.map((one) => one.join('='))].flatMap((one) => ['-c', one]);
  const words = ['--single', '-D', copy, ...settings, 'template1'];
  const title = 'running crash recovery before the rewind';
  await runProgram(server, ['postgres', ...words], {title, input: ''});
}

/** Runs one of PostgreSQL's programs, which use no timers, for as long as it makes progress. */
function runProgram(
  server: Server,
  [name, ...words]: readonly string[],
  transfer: Transfer,
): Promise<void> {
  const argv = [`${server.resource.programs}/${name}`, ...words];
  return runTransfer(server, argv, {...transfer, receiver: name!});
}

const locationsCommand = `select pg_tablespace_location(oid) from pg_tablespace
  where pg_tablespace_location(oid) like '/%'`;

/**
 * Clones a new standby from the user's backup or from the primary, and starts it. The existing data
 * directory is renamed with the suffix `aside`, but only once the clone is complete.
 */
async function cloneStandby(server: Server, leader: string, aside: string): Promise<string> {
  const {data} = server.resource;
  const fresh = `${data}.new`;
  server.memory.pendingRepair = null;
  await halt(server);
  const {major} = await remotePrimaryStatus(server);
  const locations = (await server.sql(leader, [locationsCommand])).split('\n').filter(Boolean);
  const mapping = await makeRoom(server, locations, major);
  await server.sql(leader, renewSlots([server.node]));
  const words = ['-D', fresh, '-d', connectionTo(server, leader), '-w', '-c', 'fast'];
  words.push(`--label=${copyLabel}`);
  // With tablespaces the backup is not used, because a restore would overwrite the existing ones.
  if (locations.length > 0 || !(await restoreBackup(server, fresh)))
    await runProgram(server, ['pg_basebackup', ...words, ...mapping, '--no-manifest'], {
      title: `cloning from ${leader}`,
      outside: baseBackupObserver(server, leader),
    });
  const hasOld = await hasFile(server, 'PG_VERSION');
  if (hasOld) {
    await noteWalPlace(server);
    if (aside === 'old') await discardOld(server);
    await renameDurably(server, data, `${data}.${aside}`);
  } else if (await hasFile(server, '.')) await server.run(['rmdir', data], logged);
  await moveIntoRealLocations(server, major);
  await activateDataDirectory(server, fresh, leader);
  const former = hasOld ? `; the previous data directory is in ${data}.${aside}` : '';
  return `the standby was cloned from ${leader}${former}`;
}

/** Renames a rewound or cloned directory to the data directory, and starts it as a standby. */
async function activateDataDirectory(server: Server, copy: string, leader: string): Promise<void> {
  // The primary's marker was copied along with its data.
  await removeMark(server, copy);
  // The primary's layout was copied too. It applies here unless this node has configuration files
  // of its own outside the data directory.
  const {data} = server.resource;
  const own = server.memory.origin?.layout;
  if (own && !own.configFile.startsWith(`${data}/`)) await recordLayout(server, own, copy);
  await renameDurably(server, copy, data);
  await readOrigin(server, true);
  await installFilesForStart(server);
  writeSettings(server, {awaited: allOf(server.others), follows: leader});
  await launch(server);
}

/** Renames a directory, and flushes the rename to disk. */
async function renameDurably(server: Server, from: string, to: string): Promise<void> {
  await server.run(['mv', from, to], logged);
  await server.run(['sync', dirname(to)]);
}
