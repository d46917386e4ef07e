/**
 * Rewinds or clones a replica that cannot follow the primary as it is. This is the only place where
 * ha overwrites a data directory. The work is done under a different directory name, so a power cut
 * never leaves a half-finished data directory.
 *
 * `leader` is the node of the current primary.
 */

import {dirname} from 'node:path';
import {allOf} from '../../../replica/record.ts';
import {verdictOnCopy} from '../../../base/common/overwrite.ts';
import {formatBytes} from '../../../base/common/size.ts';
import {remotePrimaryStatus} from './admit.ts';
import {restoreBackup} from './backup.ts';
import {replicaStatusFromFiles} from './disk.ts';
import {hasFile, readControl, removeMark, settingOf, writeSettings} from './files.ts';
import {readOrigin, recordLayout} from './handover.ts';
import {roomForClone} from './kept.ts';
import {launch} from './launch.ts';
import {installFilesForStart} from './managed-files.ts';
import {discardOld, makeRoom, moveIntoRealLocations, noteWalPlace} from './places.ts';
import {occupyLocations, vacateLocations} from './places.ts';
import {halt} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {copyLabel} from './rules/archive.ts';
import {replicaRepairFor, type ReplicaRepair} from './rules/following.ts';
import {connectionTo} from './rules/settings.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';
import {baseBackupObserver, runTransfer, type Transfer} from './transfer.ts';

const logged = {action: 'start'} as const;

/**
 * Rewinds or clones the replica, and starts it. Data that may hold confirmed commits is instead
 * kept beside a new clone, or left as it is if there is no room for both. Otherwise a failed rewind
 * falls back to a clone, which renames the former data directory with the suffix `aside`.
 */
export async function repairReplica(
  server: Server,
  leader: string,
  {method, surplus, why}: ReplicaRepair,
  aside = 'old',
): Promise<string> {
  server.context.log(why);
  if (verdictOnCopy(surplus, null) !== 'overwrite') {
    const room = await roomForClone(server, leader);
    if (verdictOnCopy(surplus, room) === 'keep')
      return cloneStandby(server, leader, `kept-${dateNow()}`);
    const [needed, free] = [formatBytes(room.neededBytes), formatBytes(room.freeBytes)];
    const lack = `a new standby beside it needs ${needed}, and only ${free} are free`;
    const remedy = `Free some space, or move ${server.resource.data} to another disk`;
    throw new PgFailure('degraded', `${why}, so its data is kept, but ${lack}. ${remedy}`);
  }
  if (method === 'rewind') {
    await awaitCheckpoint(server);
    const left = await rewind(server, leader).catch(asPgFailure);
    if (left === null) return `this server was rewound, and follows ${leader}`;
    server.context.log(
      `the rewind did not help: ${left instanceof PgFailure ? left.message : left.why}`,
    );
  }
  return cloneStandby(server, leader, aside);
}

/** The current time, for the name of a directory that is set aside. */
export const dateNow = (): string => new Date().toISOString().replaceAll(/:|\..*/g, '');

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
  const [{state, limits}, restore, {major}] = await Promise.all([
    readControl(server),
    settingOf(server, 'restore_command'),
    remotePrimaryStatus(server),
    server.sql(leader, renewSlots([server.node])),
  ]);
  await noteWalPlace(server);
  await discardOld(server);
  await renameDurably(server, data, old);
  if (state !== 'shut down') await recover(server, old, limits);
  // pg_rewind deletes whatever the primary lacks from the whole location of a tablespace, which may
  // also hold kept data. It is therefore shown only a directory with this replica's own files.
  // That has to follow the recovery, which restores the link of a recently created tablespace.
  await vacateLocations(server, 'old', major);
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
  await occupyLocations(server, 'old', major);
  await activateDataDirectory(server, old, leader);
  const own = await replicaStatusFromFiles(server);
  return replicaRepairFor(own, await remotePrimaryStatus(server), undefined);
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
  server.memory.lostFiles = null;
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
