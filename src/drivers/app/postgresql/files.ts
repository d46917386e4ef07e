/** The files of the data directory, and those that ha writes for the server. */

import * as fs from 'node:fs';
import {access, open, readdir, stat, statfs} from 'node:fs/promises';
import {dirname} from 'node:path';
import {inTime} from '../../../base/host/in-time.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import {copyNames} from './config/carried.ts';
import {withStandIn} from './config/loading.ts';
import {positionOf} from './rules/look.ts';
import {markFile, markText, type Mark} from './rules/mark.ts';
import {passwordFault, prepared} from './config/password.ts';
import {hasFailoverSlotsIn, settingsText, sharedLimits} from './rules/settings.ts';
import type {Copies, Course} from './rules/settings.ts';
import {answerMs, Trouble, type Server} from './server.ts';

const textBytesMax = 65_536;
const late = Symbol('late');

/** Null if there is no such file. `name` says what is asked of which file. */
export async function onDisk<Value>(
  name: string,
  ask: () => Promise<Value>,
): Promise<Value | null> {
  try {
    const found = await inTime<Value, typeof late>(
      {name: `postgresql ${name}`, deadlineMs: answerMs, late},
      ask,
    );
    if (found === late) throw new Trouble('timed-out', `${name}: its file system does not answer`);
    return found;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Empty if there is no such folder. */
export async function list(folder: string): Promise<readonly string[]> {
  return (await onDisk(`list ${folder}`, () => readdir(folder))) ?? [];
}

/** The beginning of a file in the data directory. */
export async function dataFile(server: Server, name: string): Promise<string | null> {
  return (await dataBytes(server, name, 0, textBytesMax))?.toString() ?? null;
}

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

export async function hasFile({resource}: Server, name: string): Promise<boolean> {
  const path = `${resource.data}/${name}`;
  return (await onDisk(`stat ${path}`, () => stat(path))) !== null;
}

/** True for data that has been neither a standby nor a primary of ha. */
export async function isNewcomer(server: Server): Promise<boolean> {
  return !(await dataFile(server, markFile)) && !(await hasFile(server, 'standby.signal'));
}

/** What the files say. An order to promote can not be taken back. */
export async function seemsStandby(server: Server): Promise<boolean> {
  if (server.memory.isPromoting || (await hasFile(server, 'promote'))) return false;
  return hasFile(server, 'standby.signal');
}

export async function writeMark(server: Server, mark: Mark): Promise<void> {
  const script = `printf %s "$2" 1<>"$1/${markFile}" && sync "$1/${markFile}" "$1"`;
  await server.run(['sh', '-c', script, 'sh', server.resource.data, markText(mark)]);
}

/** From now on the data starts as a standby, whoever starts it. */
export async function signalStandby(server: Server): Promise<void> {
  if (await hasFile(server, 'standby.signal')) return;
  await server.run(['touch', `${server.resource.data}/standby.signal`]);
}

export async function removeMark(server: Server, data = server.resource.data): Promise<void> {
  const script = `touch "$1/standby.signal" && rm -f "$1/${markFile}" && sync "$1"`;
  await server.run(['sh', '-c', script, 'sh', data]);
}

/** Says so if the disk would not take one more file of WAL. Otherwise null. */
export async function fullDisk({resource}: Server, segmentBytes: number): Promise<string | null> {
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

export interface Control {
  readonly system: string;
  /** Such as `shut down`, which only a primary leaves. */
  readonly state: string;
  /** Where the record of the last checkpoint begins, and its timeline. */
  readonly checkpoint: number;
  readonly timeline: number;
  /** A standby is consistent when it has replayed the WAL up to here, on that timeline. */
  readonly consistentAt: number;
  readonly consistentTimeline: number;
  /** True until the WAL was replayed that a fetch or a rewind has come with. */
  readonly isCopying: boolean;
  readonly pageBytes: number;
  readonly segmentBytes: number;
  /** What the primary had when it wrote the WAL that was replayed last. */
  readonly limits: readonly (readonly [name: string, value: number])[];
}

/** Programs run in the locale C, and these words are the same in all versions. */
export async function readControl(server: Server, data = server.resource.data): Promise<Control> {
  const text = await server.program('pg_controldata', ['-D', data]);
  const field = (name: string): string => {
    const [, value] = new RegExp(`^${name}: +(.+)$`, 'm').exec(text) ?? [];
    if (value === undefined) throw new Trouble('unreadable', `pg_controldata shows no "${name}"`);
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

export const settingsFile = ({folder}: Server): string => `${folder}/postgresql.conf`;

/** While it exists, it takes the place of the user's files: see loading.ts. */
export const standInFile = ({folder}: Server): string => `${folder}/stand-in.conf`;

/** The copies that carry.ts has made. A file that is not there yet would block each reload. */
function copiesOf({resource: {carried}, folder}: Server): Copies {
  const names = (['both', 'hba', 'ident'] as const).filter(
    (name) => carried !== undefined && (name === 'both' || carried[name] !== undefined),
  );
  const paths = names.map((name) => [name, `${folder}/${copyNames[name]}`] as const);
  return Object.fromEntries(paths.filter(([, path]) => fs.existsSync(path)));
}

/** The file with all settings of the user. */
export const usersFile = (server: Server): string =>
  copiesOf(server).both ?? server.resource.configFile;

/** The value with which the server would start. It fails if a file does not load. */
export async function settingOf(
  server: Server,
  name: string,
  file = settingsFile(server),
): Promise<string> {
  const words = ['-C', name, '-D', server.resource.data, '-c', `config_file=${file}`];
  return (await server.program('postgres', words)).replace(/\n$/, '');
}

export const readSettings = (server: Server): string => textOf(settingsFile(server), '');

/** True if they have changed. It takes one turn, so a probe can not overwrite a later action. */
export function writeSettings(server: Server, wanted: Course): boolean {
  server.heedCancel();
  // Kept with the course: another address would restart the stream.
  const course = {...(wanted.follows && {via: server.hostOf(wanted.follows)}), ...wanted};
  const before = readSettings(server);
  const {memory} = server;
  memory.course = course;
  const plain = settingsText(server, {
    hasFailoverSlots: hasFailoverSlotsIn(before),
    senderTimeoutMs: memory.senderTimeoutMs,
    copies: copiesOf(server),
    ...course,
  });
  const standIn = standInFile(server);
  const text = withStandIn(plain, fs.existsSync(standIn) ? standIn : null);
  if (text === before) return false;
  put(settingsFile(server), text, null);
  return true;
}

/** Writes them again, with the course that they have. */
export function adjustSettings(server: Server, change: Partial<Course> = {}): boolean {
  const {course} = server.memory;
  return course !== null && writeSettings(server, {...course, ...change});
}

/** Puts the password where the programs of PostgreSQL find it, and returns it. */
export async function passPassword(server: Server): Promise<string> {
  const {passwordFile} = server.resource;
  const secret = (await onDisk(passwordFile, () => readSecret(passwordFile)))!;
  if (!secret.ok) throw new Trouble('unreadable', secret.fault);
  const fault = passwordFault(secret.text);
  if (fault !== null) throw new Trouble('unsupported', `${passwordFile}: ${fault}`);
  const password = prepared(secret.text);
  const path = `${server.folder}/pgpass`;
  const line = `*:*:*:*:${password.replaceAll(/[:\\]/g, String.raw`\$&`)}\n`;
  if (textOf(path, '') !== line) put(path, line, Number(await server.run(['id', '-u'])));
  return password;
}

/** These files are in memory: no call blocks, and a full disk is no obstacle. */
export function textOf<Absent>(path: string, absent: Absent): string | Absent {
  return fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : absent;
}

export function put(path: string, text: string, onlyReader: number | null): void {
  for (const folder of [dirname(dirname(path)), dirname(path)]) makeOpenFolder(folder);
  const draft = `${path}.new`;
  fs.writeFileSync(draft, text, {mode: 0o600});
  if (onlyReader === null) fs.chmodSync(draft, 0o644);
  else fs.chownSync(draft, onlyReader, -1);
  fs.renameSync(draft, path);
}

function makeOpenFolder(path: string): void {
  fs.mkdirSync(path, {recursive: true});
  fs.chmodSync(path, 0o755);
}
