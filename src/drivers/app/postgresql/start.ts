/**
 * Starts the instance, which never writes. Its copy is judged from the files, and gets data with
 * which it can follow the primary BEFORE the server starts. Unfinished data never has the name of
 * the data directory, so a power cut leaves no half copy.
 */

import {dirname} from 'node:path';
import {allOf} from '../../../base/common/copy-record.ts';
import {admit, askLeader} from './admit.ts';
import {restoreBackup} from './backup.ts';
import {carryNow} from './carry.ts';
import {dropFormerSettings} from './adopt.ts';
import {storedCopy, type Stored} from './disk.ts';
import {
  hasFile,
  passPassword,
  readControl,
  removeMark,
  settingOf,
  signalStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {launch} from './launch.ts';
import {endStandIn} from './loading.ts';
import {discardOld, givePlaces, makeRoom, noteWalPlace} from './places.ts';
import {findPostmaster, halt} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {copyLabel} from './rules/archive.ts';
import {isPrefix, mayRest, mendingFor, type Mending} from './rules/following.ts';
import type {Look} from './rules/look.ts';
import {newcomer} from './rules/mark.ts';
import {connectionTo} from './rules/settings.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {endUnusedServer, isUnusedServer, prepareNode} from './unused.ts';

const outgrown: Mending = {way: 'keep', why: 'the primary has a newer major version'};
const logged = {action: 'start'} as const;
/** A promotion that is under way usually ends within this time. */
const promotionMs = 1_000;

export async function startInstance(server: Server): Promise<string> {
  const {memory} = server;
  const found = await findPostmaster(server);
  if (found?.isOurs === true) return 'PostgreSQL runs already';
  if (found !== null && !(await isUnusedServer(server))) throw new Trouble('busy', foreignText);
  memory.resting = null;
  await passPassword(server);
  await carryNow(server);
  if (found !== null) await endUnusedServer(server, found);
  const {data, leader} = await admit(server, true);
  server.isTouched = true;
  const isUnused = (await prepareNode(server, data !== 'none')) || data === 'unused';
  await endStandIn(server);
  if (isUnused) return fetchCopy(server, leader!, `unused-${dateNow()}`);
  if (data === 'none') return fetchCopy(server, leader!, 'old');
  if (data === 'outgrown') return mend(server, leader!, outgrown);
  await dropFormerSettings(server);
  if (data === 'newcomer') await writeMark(server, newcomer);
  await signalStandby(server);
  // It follows nobody before its history has been compared with that of the primary.
  writeSettings(server, {awaited: allOf(server.others)});
  const own = await storedCopy(server);
  if (own.isClean && mayRest(own, server)) {
    memory.resting = own;
    return restingText;
  }
  const primary = await primaryFor(server, own);
  const mending = primary && ((await needs(server, own, primary)) ?? memory.mending);
  memory.mending = null;
  if (mending) return mend(server, server.leader!, mending);
  const source = primary === null ? await levelHeir(server, own) : server.leader;
  if (source !== null) await follow(server, own, source);
  await launch(server);
  return 'PostgreSQL runs as a standby';
}

export const foreignText =
  'PostgreSQL runs, but ha has not started it: stop it, and disable its unit';
export const restingText = 'PostgreSQL is shut down, and will start as the primary';

/** Null unless it writes, and has this database. */
async function primaryFor(server: Server, {system}: Stored): Promise<Look | null> {
  if (server.leader === null) return null;
  let primary = null as Look | Trouble | null;
  await server.until(promotionMs, async () => {
    primary = await askLeader(server).catch(asTrouble);
    return !(primary instanceof Trouble) || primary.code !== 'busy';
  });
  return primary instanceof Trouble || primary?.system !== system ? null : primary;
}

/** The archive may have the WAL that the primary no longer has. The probe finds out if not. */
async function needs(server: Server, own: Stored, primary: Look): Promise<Mending | null> {
  const isBehind = own.position < primary.oldest;
  const hasAsked = isBehind && (await settingOf(server, 'restore_command')) === '';
  return mendingFor({...own, hasAsked}, primary);
}

/**
 * Commits on the next primary will wait for this copy. So it follows that node even before its
 * promotion, if that has all that was written here.
 */
async function levelHeir(server: Server, own: Stored): Promise<string | null> {
  const {heir, record} = server.context.roles ?? {};
  // Without a record, and after a start by force, the mark is needed if the move fails.
  if (heir === undefined || record === undefined || !own.isClean || own.mark?.isForced !== false)
    return null;
  const other = await server.look(heir).catch(asTrouble);
  if (other instanceof Trouble || other.system !== own.system) return null;
  return other.position >= own.position && isPrefix(own, other) ? heir : null;
}

async function follow(server: Server, own: Stored, source: string): Promise<void> {
  // The probe makes the slot if this fails.
  const slot = server.sql(source, renewSlots([server.node])).catch(asTrouble);
  await Promise.all([slot, own.mark === null ? null : removeMark(server)]);
  writeSettings(server, {awaited: allOf(server.others), follows: source});
}

async function mend(server: Server, leader: string, {way, why}: Mending): Promise<string> {
  server.context.log(why);
  if (way === 'rewind') {
    await awaitCheckpoint(server);
    const left = await rewind(server, leader).catch(asTrouble);
    if (left === null) return `this copy was rewound, and follows ${leader}`;
    server.context.log(
      `the rewind has not helped: ${left instanceof Trouble ? left.message : left.why}`,
    );
  }
  return fetchCopy(server, leader, way === 'keep' ? `kept-${dateNow()}` : 'old');
}

const dateNow = (): string => new Date().toISOString().replaceAll(/:|\..*/g, '');

/** pg_rewind takes the timeline of the primary from its last checkpoint. */
async function awaitCheckpoint(server: Server): Promise<void> {
  const isMade = await server.until(Infinity, async () => {
    const {timeline, checkpointTimeline} = await askLeader(server);
    return timeline === checkpointTimeline;
  });
  if (!isMade) throw new Trouble('timed-out', 'the primary has made no checkpoint yet');
}

/** Returns what the copy still needs. */
async function rewind(server: Server, leader: string): Promise<Mending | null> {
  const {data} = server.resource;
  const old = `${data}.old`;
  const [{state, limits}, restore] = await Promise.all([
    readControl(server),
    settingOf(server, 'restore_command'),
    server.sql(leader, renewSlots([server.node])),
  ]);
  await noteWalPlace(server);
  await discardOld(server);
  await move(server, data, old);
  if (state !== 'shut down') await recover(server, old, limits);
  const source = `--source-server=${connectionTo(server, leader)}`;
  const words = ['-D', old, source, '--no-ensure-shutdown'];
  if (restore !== '') {
    // pg_rewind seeks the command there, and then replaces both files with those of the primary.
    const script = 'cd "$1" && : >postgresql.conf && cat >postgresql.auto.conf';
    const input = `restore_command = '${restore.replaceAll(/['\\]/g, '$&$&')}'\n`;
    await server.run(['sh', '-c', script, 'sh', old], {input});
    words.push('--restore-target-wal');
  }
  await server.program('pg_rewind', words, logged);
  await takeIntoUse(server, old, leader);
  return mendingFor(await storedCopy(server), await askLeader(server));
}

/**
 * pg_rewind needs a copy that has replayed all its WAL, and was shut down. In single-user mode no
 * client can connect. The WAL stays, because pg_rewind reads it from before the fork.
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
  await server.program('postgres', words, {...logged, input: ''});
}

const locationsCommand = `select pg_tablespace_location(oid) from pg_tablespace
  where pg_tablespace_location(oid) like '/%'`;

/** The present data gets the ending `aside`, but only when the new copy is whole. */
async function fetchCopy(server: Server, leader: string, aside: string): Promise<string> {
  const {data} = server.resource;
  const fresh = `${data}.new`;
  server.memory.mending = null;
  await halt(server);
  const {major} = await askLeader(server);
  const locations = (await server.sql(leader, [locationsCommand])).split('\n').filter(Boolean);
  const mapping = await makeRoom(server, locations, major);
  await server.sql(leader, renewSlots([server.node]));
  const words = ['-D', fresh, '-d', connectionTo(server, leader), '-w', '-c', 'fast'];
  words.push(`--label=${copyLabel}`);
  // A restore would write into the tablespaces of the present data.
  if (locations.length > 0 || !(await restoreBackup(server, fresh)))
    await server.program('pg_basebackup', [...words, ...mapping, '--no-manifest'], logged);
  const hasOld = await hasFile(server, 'PG_VERSION');
  if (hasOld) {
    await noteWalPlace(server);
    if (aside === 'old') await discardOld(server);
    await move(server, data, `${data}.${aside}`);
  } else if (await hasFile(server, '.')) await server.run(['rmdir', data], logged);
  await givePlaces(server, major);
  await takeIntoUse(server, fresh, leader);
  const former = hasOld ? `; the former one is in ${data}.${aside}` : '';
  return `a copy was fetched from ${leader}${former}`;
}

async function takeIntoUse(server: Server, copy: string, leader: string): Promise<void> {
  // The mark of the primary has come with its data.
  await removeMark(server, copy);
  await move(server, copy, server.resource.data);
  writeSettings(server, {awaited: allOf(server.others), follows: leader});
  await launch(server);
}

async function move(server: Server, from: string, to: string): Promise<void> {
  await server.run(['mv', from, to], logged);
  await server.run(['sync', dirname(to)]);
}
