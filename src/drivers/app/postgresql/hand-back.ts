/**
 * Implements `--hand-back`, which prepares a stopped service's data so that the system's own units
 * can start it without ha. The last primary becomes an ordinary primary, and every other replica
 * remains a standby.
 *
 * ha normally starts the server with a settings file that it generates, and with its own copies of
 * the *managed files* (the service's `settings_file`, `hba_file` and `ident_file`). The system's
 * units use neither, so their contents are written to PostgreSQL's usual files. ha's replication
 * slots are removed.
 *
 * The *primary marker* is a file in the data directory which shows that the data has run as the
 * primary. `server.lastRun` names the node that last ran the service, and is null if none has.
 */

import {basename, dirname} from 'node:path';
import type {HandedBack} from '../../../base/common/hand-back.ts';
import {autoFile} from './adopt.ts';
import {installFilesForStart} from './managed-files.ts';
import {carriedKinds, copyNames} from './config/carried.ts';
import {patroniFile, slotsFile} from './config/former-start.ts';
import {
  dataFile,
  hasFile,
  isUnmanagedPrimary,
  writePgpass,
  readControl,
  settingOf,
  signalStandby,
  writeSettings,
} from './files.ts';
import {findPostmaster} from './postmaster.ts';
import {primaryMarkerFile, readMark} from './rules/primary-marker.ts';
import {slotOf} from './rules/settings.ts';
import {noSyncStandbys} from './rules/sync-standbys.ts';
import {PgFailure, type Server} from './server.ts';
import {beginConfig} from './unused.ts';

/** The settings that may have come from ha, and on which clients or standbys rely. */
const inherited = ['port', 'listen_addresses', 'max_wal_senders', 'max_replication_slots'];

/**
 * Hands the local data directory back. It is safe to repeat, even after a crash between two steps.
 */
export async function handBack(server: Server, isDry: boolean): Promise<HandedBack> {
  const {data} = server.resource;
  const role = await roleOf(server);
  if (role === 'none') return {role, text: `${data} has never been used by ha`};
  if (isDry)
    return {role, text: `${data} would start as ${role === 'primary' ? 'the' : 'a'} ${role}`};
  // The stop reaches the standbys later than the primary, so the server may still be running.
  const hasEnded = await server.until(
    server.remainingMs / 2,
    async () => (await findPostmaster(server)) === null && server.memory.runningActions === 0,
  );
  // `upMs` is a number while the service is still up on some node.
  if (!hasEnded || typeof server.lastRun?.upMs === 'number')
    throw new PgFailure('busy', 'PostgreSQL still runs');
  if (role === 'standby') await signalStandby(server);
  // A former primary may have commits that no other node has, so it gets no upstream.
  const isFollower = role === 'standby' && !(await hasFile(server, primaryMarkerFile));
  const source = isFollower ? (server.lastRun?.node ?? null) : null;
  const files = await persistManagedFiles(server);
  // Patroni rewrites postgresql.conf, but could never override a line in postgresql.auto.conf.
  const isPatronis = await hasFile(server, patroniFile);
  const file = isPatronis ? server.resource.configFile : `${data}/${autoFile}`;
  const names = await persistSettings(server, source, file);
  // Nothing would advance a standby's copies of the slots in `physical_slots` any more.
  await dropSlots(server, role === 'standby' ? server.resource.physicalSlots : []);
  // The marker is removed last. If a crash comes in between, it still shows that this was the
  // primary.
  const removeMarker = `rm -f ${primaryMarkerFile} && sync .`;
  const makePrimary = `cd "$1" && rm -f standby.signal && sync . && ${removeMarker}`;
  if (role === 'primary') await server.run(['sh', '-c', makePrimary, 'sh', data]);
  const what = role === 'primary' ? 'the primary' : `a standby of ${source ?? 'no node'}`;
  const added = names.length === 0 ? '' : `, and ${basename(file)} has got ${names.join(', ')}`;
  return {role, text: `${data} starts as ${what}; the slots of ha are gone${added}${files}`};
}

/** Returns the role that the local data will have, or `none` if ha has never used it. */
async function roleOf(server: Server): Promise<'primary' | 'standby' | 'none'> {
  const {lastRun, node, context} = server;
  if (!(await hasFile(server, 'PG_VERSION'))) return 'none';
  // A primary without the marker was either handed back already, or never used by ha.
  if (await isUnmanagedPrimary(server)) return lastRun?.node === node ? 'primary' : 'none';
  const mark = readMark(await dataFile(server, primaryMarkerFile));
  // Epoch 0 marks an existing database that ha has adopted but never promoted.
  if (lastRun === null) return mark?.epoch === 0 ? 'primary' : 'standby';
  if (lastRun.node !== node) return 'standby';
  if (mark !== null) return 'primary';
  const why = `${node} had the last writes, but now has a standby's data`;
  throw new PgFailure('no-proof', `${why}. First run: ha start ${context.service.name}`);
}

/**
 * Copies the managed files to where the system's own start reads them. Returns a text for the
 * report.
 */
async function persistManagedFiles(server: Server): Promise<string> {
  const {carried, configFile} = server.resource;
  if (carried === undefined) return '';
  await installFilesForStart(server);
  const own = `${dirname(configFile)}/ha-settings.conf`;
  await beginConfig(server);
  // The script replaces the file $2 with $1 atomically. If they differ, it first saves $2 as
  // `$2.before-ha`, unless that file exists.
  const copy = `umask 077 && old=$2.before-ha &&
    { [ ! -e "$2" ] || [ -e "$old" ] || cmp -s "$1" "$2" || cp -p "$2" "$old"; } &&
    cat "$1" >"$2.new" && sync "$2.new" && mv "$2.new" "$2"`;
  const written: string[] = [];
  for (const kind of carriedKinds.filter(
    (one) => server.memory.managedFiles.good![one] !== undefined,
  )) {
    const path = kind === 'settings' ? own : await settingOf(server, `${kind}_file`, configFile);
    await server.run(['sh', '-c', copy, 'sh', `${server.folder}/${copyNames[kind]}`, path]);
    written.push(path);
    // The script appends the line $2 to the file $1, unless it is already there.
    const include = `grep -qxF "$2" "$1" || { printf '\\n%s\\n' "$2" >>"$1" && sync "$1"; }`;
    if (kind === 'settings')
      await server.run(['sh', '-c', include, 'sh', configFile, `include '${own}'`]);
  }
  return `; the files of the service are now ${written.join(', ')}`;
}

/**
 * Appends to `file` the settings that the server would lack without ha's generated
 * file. Returns their names. `source` is the node from which a standby will stream, or null.
 */
async function persistSettings(
  server: Server,
  source: string | null,
  file: string,
): Promise<readonly string[]> {
  const {configFile} = server.resource;
  writeSettings(server, {awaited: noSyncStandbys});
  const wanted = new Map([['synchronous_standby_names', '']]);
  for (const name of inherited) wanted.set(name, await settingOf(server, name));
  if (source !== null) {
    wanted.set('primary_slot_name', '');
    // A standby needs limits such as `max_connections` to be at least as high as the primary's.
    for (const [name, least] of (await readControl(server)).limits) {
      const value = wanted.get(name) ?? (await settingOf(server, name, configFile));
      if (Number(value) < least) wanted.set(name, String(least));
    }
  }
  // Leave out the settings to which the user's files already give the wanted value.
  for (const [name, value] of wanted) {
    if (value === (await settingOf(server, name, configFile))) wanted.delete(name);
  }
  if (source !== null) wanted.set('primary_conninfo', await standaloneConninfo(server, source));
  const lines = [...wanted].map(([name, value]) => `${name} = ${quoted(value, '$&$&')}\n`);
  const script =
    'umask 077 && touch "$1" && cat "$1" - >"$1.new" && sync "$1.new" && mv "$1.new" "$1"';
  await server.run(['sh', '-c', script, 'sh', file], {
    input: `\n${lines.join('')}`,
  });
  return [...wanted.keys()];
}

/**
 * Puts `text` in single quotes. `escape` is the replacement pattern for a quote or a backslash: a
 * settings file doubles the character, whereas a connection string puts a backslash before it.
 */
const quoted = (text: string, escape: string): string => `'${text.replaceAll(/['\\]/g, escape)}'`;

/**
 * Returns a `primary_conninfo` that includes the password, because `pgpass` does not survive a
 * reboot.
 */
async function standaloneConninfo(server: Server, source: string): Promise<string> {
  const {port, replicationUser} = server.resource;
  const password = quoted(await writePgpass(server), String.raw`\$&`);
  const login = `user=${replicationUser} password=${password} application_name=${server.node}`;
  return `host=${server.hostOf(source)} port=${port} ${login}`;
}

/**
 * Removes ha's slots from the stopped server's files. Like PostgreSQL, it first renames each slot
 * to `NAME.tmp`, and the server deletes any such leftovers when it starts.
 */
async function dropSlots(server: Server, more: readonly string[] = []): Promise<void> {
  // Without `slotsFile`, the data counts as unmanaged once another tool has started it.
  const script = `rm -f "$1/${slotsFile}" && cd "$1/pg_replslot" && shift &&
    for slot in "$@" ha__*; do
    [ ! -e "$slot" ] || { mv "$slot" "$slot.tmp" && sync . && rm -r "$slot.tmp"; } || exit; done`;
  const slots = [...server.context.service.nodes.map(slotOf), ...more];
  await server.run(['sh', '-c', script, 'sh', server.resource.data, ...slots]);
}
