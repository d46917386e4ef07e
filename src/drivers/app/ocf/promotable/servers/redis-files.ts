/** Reads the configuration file of Redis, and finds out what its data files hold. */

import {glob, open, readdir, readFile, stat} from 'node:fs/promises';
import {existsSync} from 'node:fs';
import {resolve} from 'node:path';
import type {OcfResource} from '../../type.ts';
import type {Position} from './position.ts';

export interface RedisSettings {
  readonly socket: string;
  readonly password: string | undefined;
  readonly directory: string;
  readonly snapshot: string;
  readonly savesSnapshots: boolean;
  /** The directory and the name of the append-only file, or null if Redis writes none. */
  readonly log: {readonly directory: string; readonly name: string} | null;
  /** True if each write is on the disk before it is confirmed. */
  readonly syncsEachWrite: boolean;
}

/** How far the data files have come. Both numbers only grow, unless the files are restored. */
export type FileMark = readonly [generation: number, bytes: number];

const includeDepthMax = 4;
/** The fields that describe a snapshot precede its keys, and fit into half of this many bytes. */
const headerBytes = 1_024;

export async function readSettings({parameters}: OcfResource): Promise<RedisSettings> {
  const usual = existsSync('/etc/redis.conf') ? '/etc/redis.conf' : '/etc/redis/redis.conf';
  const values = new Map(await directivesOf(parameters.get('config') ?? usual, 0));
  // The agent starts Redis in this directory.
  const run = parameters.get('rundir') ?? '/var/run/redis';
  const directory = resolve(run, values.get('dir') ?? '.');
  const log = {
    directory: resolve(directory, values.get('appenddirname') ?? 'appendonlydir'),
    name: values.get('appendfilename') ?? 'appendonly.aof',
  };
  const hasLog = values.get('appendonly')?.toLowerCase() === 'yes';
  return {
    socket: `${run}/${parameters.get('socket_name') ?? 'redis.sock'}`,
    password: values.get('requirepass') || undefined,
    directory,
    snapshot: resolve(directory, values.get('dbfilename') ?? 'dump.rdb'),
    savesSnapshots: values.get('save') !== '',
    log: hasLog ? log : null,
    syncsEachWrite: hasLog && values.get('appendfsync')?.toLowerCase() === 'always',
  };
}

async function directivesOf(path: string, depth: number): Promise<(readonly [string, string])[]> {
  const found: (readonly [string, string])[] = [];
  const text = await readFile(path, 'utf8');
  for (const [, word, rest] of text.matchAll(/^[ \t]*([\w-]+)[ \t]+(.*?)\s*$/gm)) {
    const [name, value] = [word!.toLowerCase(), rest!.replace(/^(["'])(.*)\1$/, '$2')];
    if (name !== 'include') found.push([name, value]);
    else if (depth < includeDepthMax) {
      const files: string[] = [];
      for await (const file of glob(value)) files.push(file);
      for (const file of files.toSorted()) found.push(...(await directivesOf(file, depth + 1)));
    }
  }
  return found;
}

/** Returns the mark of the files that a start would load, or null if there are none. */
export async function markOf({log, snapshot, directory}: RedisSettings): Promise<FileMark | null> {
  if (log === null) {
    const found = await stat(snapshot).catch(nullIfAbsent);
    return found === null || found.size === 0 ? null : [Math.floor(found.mtimeMs), found.size];
  }
  // Since Redis 7, writes are appended to the file NAME.GENERATION.incr.aof. Earlier releases have
  // a single file, which is replaced by each rewrite.
  const names = (await readdir(log.directory).catch(nullIfAbsent)) ?? [];
  const generation = Math.max(
    0,
    ...names.map((one) => Number(/(\d+)\.incr\.aof$/.exec(one)?.[1] ?? 0)),
  );
  const path =
    generation === 0
      ? resolve(directory, log.name)
      : resolve(log.directory, `${log.name}.${generation}.incr.aof`);
  const found = await stat(path).catch(nullIfAbsent);
  return found === null ? null : [generation, found.size];
}

function nullIfAbsent(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}

/** Returns the name of the stream that has this replication ID. A part of the ID is unique too. */
export function streamOf(replicationId: string): string {
  return replicationId.slice(0, 12);
}

/** Returns the position that a snapshot states in its header, or null if it states none. */
export async function snapshotPosition(path: string): Promise<Position | null> {
  const [file, buffer] = [await open(path), Buffer.alloc(headerBytes)];
  try {
    await file.read({buffer, position: 0});
  } finally {
    await file.close();
  }
  const fields = new Map<string, string>();
  // After "REDIS" and four digits, each field is the byte 0xfa, a name and a value.
  for (let at = 9; at < headerBytes / 2;) {
    const name = buffer[at] === 0xfa ? stringAt(buffer, at + 1) : null;
    const value = name && stringAt(buffer, name.next);
    if (name === null || value === null) break;
    fields.set(name.text, value.text);
    at = value.next;
  }
  const [id, offset] = [fields.get('repl-id') ?? '', Number(fields.get('repl-offset'))];
  return id.length === 40 && Number.isSafeInteger(offset) ? {[streamOf(id)]: offset} : null;
}

/** Reads a short string of a snapshot. Returns null for a long one, which no header field needs. */
function stringAt(buffer: Buffer, at: number): {text: string; next: number} | null {
  const first = buffer[at]!;
  if (first < 64)
    return {text: buffer.toString('latin1', at + 1, at + 1 + first), next: at + 1 + first};
  if (first >= 0xc0 && first <= 0xc2) {
    const bytes = 2 ** (first - 0xc0);
    return {text: String(buffer.readIntLE(at + 1, bytes)), next: at + 1 + bytes};
  }
  // A compressed string has its compressed length, its real length, and the compressed bytes.
  const length = buffer[at + 1]!;
  if (first !== 0xc3 || length >= 64 || buffer[at + 2]! >= 64) return null;
  return {text: expand(buffer.subarray(at + 3, at + 3 + length)), next: at + 3 + length};
}

/** Decompresses LZF, which consists of literal runs and of references to earlier output. */
function expand(input: Buffer): string {
  const output: number[] = [];
  for (let at = 0; at < input.length;) {
    const control = input[at++]!;
    if (control < 32) output.push(...input.subarray(at, (at += control + 1)));
    else {
      const length = 2 + (control >> 5) + (control >> 5 === 7 ? input[at++]! : 0);
      const distance = ((control & 31) << 8) + input[at++]! + 1;
      for (let count = 0; count < length; count += 1) output.push(output.at(-distance) ?? 0);
    }
  }
  return Buffer.from(output).toString('latin1');
}
