/**
 * Reads and writes the files in the data directory, and the files that ha generates for the server
 * in its runtime directory.
 *
 * The *primary marker* (`mark`) is a file that ha writes into the data directory of a primary
 * (rules/primary-marker.ts). The *managed* (`carried`) files are the service's `settings_file`,
 * `hba_file` and `ident_file`, which ha copies into the runtime directory (`server.folder`).
 */

import {createHmac} from 'node:crypto';
import * as fs from 'node:fs';
import {access, open, readdir, stat, statfs} from 'node:fs/promises';
import {dirname} from 'node:path';
import {inTime} from '../../../base/host/in-time.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import {copyNames} from './config/carried.ts';
import {withStandIn} from './config/loading.ts';
import {positionOf} from './rules/status.ts';
import {primaryMarkerFile, markText, readMark, type PrimaryMarker} from './rules/primary-marker.ts';
import {readKeyFile} from '../../../base/host/key-file.ts';
import {passwordFault, prepared} from './config/password.ts';
import {hasFailoverSlotsIn, settingsText, sharedLimits} from './rules/settings.ts';
import type {Copies, SettingsInputs} from './rules/settings.ts';
import {answerMs, PgFailure, type Server} from './server.ts';

const textBytesMax = 65_536;
const late = Symbol('late');

/**
 * Runs a file system operation with a timeout, and returns null if the file does not exist. `name`
 * identifies the operation and its file.
 */
export async function onDisk<Value>(
  name: string,
  ask: () => Promise<Value>,
): Promise<Value | null> {
  try {
    const found = await inTime<Value, typeof late>(
      {name: `postgresql ${name}`, deadlineMs: answerMs, late},
      ask,
    );
    if (found === late)
      throw new PgFailure('timed-out', `${name}: its file system does not answer`);
    return found;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Lists a directory, and returns an empty list if it does not exist. */
export async function list(folder: string): Promise<readonly string[]> {
  return (await onDisk(`list ${folder}`, () => readdir(folder))) ?? [];
}

/**
 * Returns the first 64 KiB of a file in the data directory as text, or null if it does not exist.
 */
export async function dataFile(server: Server, name: string): Promise<string | null> {
  return (await dataBytes(server, name, 0, textBytesMax))?.toString() ?? null;
}

/** Reads a range of a file in the data directory, without following a symbolic link. */
export function dataBytes(
  {resource}: Server,
  name: string,
  from: number,
  bytesMax: number,
): Promise<Buffer | null> {
  const path = `${resource.data}/${name}`;
  const {O_RDONLY, O_NONBLOCK, O_NOFOLLOW} = fs.constants;
  return onDisk(from === 0 ? path : `${path} at ${from}`, async () => {
    const file = await open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW);
    try {
      const {buffer, bytesRead} = await file.read(Buffer.allocUnsafe(bytesMax), 0, bytesMax, from);
      return buffer.subarray(0, bytesRead);
    } finally {
      await file.close();
    }
  });
}

/** Returns true if the file exists in the data directory. */
export async function hasFile({resource}: Server, name: string): Promise<boolean> {
  const path = `${resource.data}/${name}`;
  return (await onDisk(`stat ${path}`, () => stat(path))) !== null;
}

/**
 * Returns true if the data was restored from a base backup of a primary. Such a backup contains the
 * primary marker and `backup_label`, which PostgreSQL renames to `backup_label.old` during the
 * recovery. No other data has both, because ha removes the marker from a clone, and each promotion
 * that writes `writesSince` removes the old label.
 */
export async function isRestoredBackup(server: Server): Promise<boolean> {
  const mark = readMark(await dataFile(server, primaryMarkerFile));
  if (mark === null) return false;
  if (await hasFile(server, 'backup_label')) return true;
  return mark.writesSince !== undefined && hasFile(server, 'backup_label.old');
}

/** Returns true if the data has a primary marker that is its own, and not one from a backup. */
export async function hasOwnMark(server: Server): Promise<boolean> {
  return Boolean(await dataFile(server, primaryMarkerFile)) && !(await isRestoredBackup(server));
}

/**
 * Returns true if the data is a primary's that ha has never managed: it has neither
 * `standby.signal` nor a primary marker of its own (see rules/primary-marker.ts).
 */
export async function isUnmanagedPrimary(server: Server): Promise<boolean> {
  return !(await hasFile(server, 'standby.signal')) && !(await hasOwnMark(server));
}

/**
 * Returns true if the files show that the server is a standby. A promotion request cannot be
 * withdrawn, so a server that has received one no longer counts as a standby.
 */
export async function seemsStandby(server: Server): Promise<boolean> {
  if (server.memory.isPromoting || (await hasFile(server, 'promote'))) return false;
  return hasFile(server, 'standby.signal');
}

/**
 * Overwrites the primary marker in place, and flushes it to disk. For a promotion, this first
 * removes the label of the base backup from which the data stems (see `isRestoredBackup`).
 */
export async function writeMark(
  server: Server,
  mark: PrimaryMarker,
  {isPromotion = false} = {},
): Promise<void> {
  const [marker, label] = [`"$1/${primaryMarkerFile}"`, '"$1/backup_label.old"'];
  const removeLabel = isPromotion ? `{ [ ! -e ${label} ] || rm ${label}; } && ` : '';
  // The redirection `1<>` opens the file without truncating it.
  const script = `${removeLabel}printf %s "$2" 1<>${marker} && sync ${marker} "$1"`;
  await server.run(['sh', '-c', script, 'sh', server.resource.data, markText(mark)]);
}

/** Creates `standby.signal`, so the data starts as a standby regardless of who starts it. */
export async function signalStandby(server: Server): Promise<void> {
  if (await hasFile(server, 'standby.signal')) return;
  await server.run(['touch', `${server.resource.data}/standby.signal`]);
}

/** Removes the primary marker, after making sure that the data starts as a standby. */
export async function removeMark(server: Server, data = server.resource.data): Promise<void> {
  const script = `touch "$1/standby.signal" && rm -f "$1/${primaryMarkerFile}" && sync "$1"`;
  await server.run(['sh', '-c', script, 'sh', data]);
}

/**
 * Returns an error text if the disk is read-only or has no room for another WAL segment, or else
 * null.
 */
export async function whyDiskUnwritable(
  {resource}: Server,
  segmentBytes: number,
): Promise<string | null> {
  for (const path of [resource.data, `${resource.data}/pg_wal`]) {
    const disk = await onDisk(`room in ${path}`, () => statfs(path));
    if (disk === null) continue;
    const isFull = disk.bavail * disk.bsize < segmentBytes || (disk.files > 0 && disk.ffree === 0);
    if (isFull) return `the disk of ${path} is full`;
    const refusal = await onDisk(`access ${path}`, () =>
      access(path, fs.constants.W_OK).catch(({code}: NodeJS.ErrnoException) => code),
    );
    if (refusal === 'EROFS') return `the disk of ${path} is read-only`;
  }
  return null;
}

/** The fields of pg_controldata's output that the driver uses. */
export interface Control {
  readonly system: string;
  /** The cluster state. Only a primary leaves the state `shut down` behind. */
  readonly state: string;
  /** The position of the last checkpoint record. `timeline` is that checkpoint's timeline. */
  readonly checkpoint: number;
  readonly timeline: number;
  /**
   * The minimum recovery point. A standby is consistent once it has replayed the WAL up to here, on
   * `consistentTimeline`.
   */
  readonly consistentAt: number;
  readonly consistentTimeline: number;
  /** True until the WAL that belongs to a base backup or a rewind has been replayed. */
  readonly isCopying: boolean;
  readonly pageBytes: number;
  readonly segmentBytes: number;
  /** The primary's limits, such as `max_connections`, as of the most recently replayed WAL. */
  readonly limits: readonly (readonly [name: string, value: number])[];
}

/**
 * Runs pg_controldata and parses its output. Programs run in the C locale, and these labels are the
 * same in all versions.
 */
export async function readControl(server: Server, data = server.resource.data): Promise<Control> {
  const text = await server.program('pg_controldata', ['-D', data]);
  const field = (name: string): string => {
    const [, value] = new RegExp(`^${name}: +(.+)$`, 'm').exec(text) ?? [];
    if (value === undefined) throw new PgFailure('unreadable', `pg_controldata shows no "${name}"`);
    return value;
  };
  return {
    system: field('Database system identifier'),
    state: field('Database cluster state'),
    checkpoint: positionOf(field('Latest checkpoint location')),
    timeline: Number(field("Latest checkpoint's TimeLineID")),
    consistentAt: positionOf(field('Minimum recovery ending location')),
    consistentTimeline: Number(field("Min recovery ending loc's timeline")),
    isCopying: positionOf(field('Backup start location')) > 0,
    pageBytes: Number(field('WAL block size')),
    segmentBytes: Number(field('Bytes per WAL segment')),
    limits: Object.entries(sharedLimits).map(([name, shown]) => [
      name,
      Number(field(`${shown} setting`)),
    ]),
  };
}

/** The path of the generated configuration file with which ha starts the server. */
export const settingsFile = ({folder}: Server): string => `${folder}/postgresql.conf`;

/**
 * The path of the fallback settings, which replace the user's files while they exist (see
 * loading.ts).
 */
export const standInFile = ({folder}: Server): string => `${folder}/stand-in.conf`;

/**
 * Returns the paths of the managed files that managed-files.ts has installed so far. Missing files
 * are omitted, because a reference to one would make every reload fail.
 */
function copiesOf({resource: {carried}, folder}: Server): Copies {
  // `both` is the file that includes `config_file` and then the copy of `settings_file`.
  const names = (['both', 'hba', 'ident'] as const).filter(
    (name) => carried !== undefined && (name === 'both' || carried[name] !== undefined),
  );
  const paths = names.map((name) => [name, `${folder}/${copyNames[name]}`] as const);
  return Object.fromEntries(paths.filter(([, path]) => fs.existsSync(path)));
}

/** The path of the file that contains or includes all of the user's settings. */
export const usersFile = (server: Server): string =>
  copiesOf(server).both ?? server.resource.configFile;

/**
 * Returns the value that a setting would have at the next start. Throws if a file does not load.
 */
export async function settingOf(
  server: Server,
  name: string,
  file = settingsFile(server),
): Promise<string> {
  const words = ['-C', name, '-D', server.resource.data, '-c', `config_file=${file}`];
  return (await server.program('postgres', words)).replace(/\n$/, '');
}

/** Returns the generated configuration file, or an empty string if there is none yet. */
export const readSettings = (server: Server): string => textOf(settingsFile(server), '');

/**
 * Generates the settings file, and returns true if it has changed. This function is synchronous, so
 * a cancelled probe cannot overwrite what a later action has written.
 */
export function writeSettings(server: Server, wanted: SettingsInputs): boolean {
  server.throwIfCancelled();
  // `follows` is the primary from which a standby streams. Its address (`via`) is stored with the
  // other inputs, because a change of address would restart streaming.
  const inputs = {...(wanted.follows && {via: server.hostOf(wanted.follows)}), ...wanted};
  const before = readSettings(server);
  const {memory} = server;
  memory.lastSettingsInputs = inputs;
  const plain = settingsText(server, {
    hasFailoverSlots: hasFailoverSlotsIn(before),
    senderTimeoutMs: memory.senderTimeoutMs,
    copies: copiesOf(server),
    fallback: server.strictFallback,
    ...inputs,
  });
  const standIn = standInFile(server);
  const text = withStandIn(plain, fs.existsSync(standIn) ? standIn : null);
  if (text === before) return false;
  put(settingsFile(server), text, null);
  return true;
}

/** Generates the settings file again from its last inputs, with the given changes. */
export function adjustSettings(server: Server, change: Partial<SettingsInputs> = {}): boolean {
  const {lastSettingsInputs} = server.memory;
  return lastSettingsInputs !== null && writeSettings(server, {...lastSettingsInputs, ...change});
}

async function readPassword(file: string): Promise<string> {
  const secret = (await onDisk(file, () => readSecret(file)))!;
  if (!secret.ok) throw new PgFailure('unreadable', secret.fault);
  const fault = passwordFault(secret.text);
  if (fault !== null) throw new PgFailure('unsupported', `${file}: ${fault}`);
  return prepared(secret.text);
}

/**
 * Derives the password from the cluster key, so that all nodes know it without a further file. It
 * reveals nothing about the key, and differs between the databases of a cluster.
 */
async function derivedPassword({host, resource}: Server): Promise<string> {
  const file = `${host.environment?.['HA_CONF']}/secret.key`;
  const keys = (await onDisk(file, () => readKeyFile(file)))!;
  if (!keys.ok) throw new PgFailure('unreadable', keys.error.message);
  const purpose = `postgresql password ${resource.replicationUser} ${resource.port}`;
  return createHmac('sha256', keys.value[0]!.secret).update(purpose).digest('hex');
}

/**
 * Writes the replication password to the `pgpass` file of PostgreSQL's programs, and returns it.
 */
export async function writePgpass(server: Server): Promise<string> {
  const {passwordFile} = server.resource;
  const password = await (passwordFile === null
    ? derivedPassword(server)
    : readPassword(passwordFile));
  const path = `${server.folder}/pgpass`;
  const line = `*:*:*:*:${password.replaceAll(/[:\\]/g, String.raw`\$&`)}\n`;
  if (textOf(path, '') !== line) put(path, line, Number(await server.run(['id', '-u'])));
  return password;
}

/**
 * Reads a file in the runtime directory, or returns `absent`. That directory is on a memory file
 * system, so synchronous calls do not block, and a full disk does not affect it.
 */
export function textOf<Absent>(path: string, absent: Absent): string | Absent {
  return fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : absent;
}

/**
 * Atomically replaces a file in the runtime directory. If `onlyReader` is a user ID, only that user
 * can read the file. Otherwise everyone can.
 */
export function put(path: string, text: string, onlyReader: number | null): void {
  for (const folder of [dirname(dirname(path)), dirname(path)]) makeOpenFolder(folder);
  const draft = `${path}.new`;
  fs.writeFileSync(draft, text, {mode: 0o600});
  if (onlyReader === null) fs.chmodSync(draft, 0o644);
  else fs.chownSync(draft, onlyReader, -1);
  fs.renameSync(draft, path);
}

/** Creates a directory if necessary, and lets every user read it. */
function makeOpenFolder(path: string): void {
  fs.mkdirSync(path, {recursive: true});
  fs.chmodSync(path, 0o755);
}
