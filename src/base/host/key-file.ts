/**
 * Reads and writes `secret.key`, the cluster key, which is the same file on every node. It has one
 * or two lines `KEYID HEX64`, and mode 0600. With two keys, the first one is used to sign, and both
 * are accepted. So the key can be changed without an interruption (docs/internals/wire-format.md).
 * A file with any error is refused, even if only its mode is wrong: other users may then have read
 * the key.
 */

import {randomBytes} from 'node:crypto';
import {constants} from 'node:fs';
import {open, type FileHandle} from 'node:fs/promises';
import type {KeyErrorCode} from '../common/error-codes.ts';
import {err, messageOf, ok, type HaError, type Result} from '../common/result.ts';
import {foreignWriter} from './foreign-writer.ts';
import {remedyOf, writerMessage} from '../common/foreign-writer.ts';
import {limits} from '../common/limit-table.ts';

/** One version of the cluster key. */
export interface ClusterKey {
  /** The number of the key, from 1 to 65,535. Every heartbeat contains it. */
  readonly id: number;
  /** 32 random bytes. They must never be logged. */
  readonly secret: Uint8Array;
}

const secretBytes = 32;
const keyIdMax = 0xffff;
const keysMax = limits.files.clusterKeys.most;
/** Enough for two keys and a comment. A longer file is not a key file. */
const fileBytesMax = 4_096;
/**
 * Rejects keys that were typed by hand: a key must contain at least this many distinct byte values.
 * Only one in 10^20 random keys fails this test.
 */
const distinctBytesMin = 12;

/** The remedy of each error. docs/reference/errors.md prints them too. */
export const keyErrors: Readonly<Record<KeyErrorCode, string>> = {
  HA_KEY_MISSING: 'Run "ha init" on one node and copy secret.key to the others.',
  HA_KEY_UNREADABLE: 'Check the owner and the mode of secret.key, and its file system.',
  HA_KEY_KIND: 'Make secret.key a regular file. Links, directories and pipes are not allowed.',
  HA_KEY_MODE: 'Run "chmod 600 secret.key". If other users may have read the key, make a new one.',
  HA_KEY_OWNER:
    'Allow only root to change secret.key. If other users may have read the key, make a new one.',
  HA_KEY_FORMAT:
    'Copy secret.key again from another node. Or write one or two lines, each with a key id and ' +
    '64 hexadecimal digits, as "ha init" does.',
  HA_KEY_WEAK: 'Move secret.key away, run "ha init", and copy the new file to the other nodes.',
};

/** A new random key. */
export function generateKey(id: number): ClusterKey {
  return {id, secret: new Uint8Array(randomBytes(secretBytes))};
}

/**
 * Returns the content of the file. Write it with mode 0600. New heartbeats are signed with the
 * first key.
 */
export function renderKeyFile(keys: readonly ClusterKey[]): string {
  const lines = keys.map((key) => `${key.id} ${Buffer.from(key.secret).toString('hex')}`);
  const head = '# Cluster key: the same file on every node, mode 0600. The first key signs.';
  return [head, ...lines, ''].join('\n');
}

/** Reads and checks the file. Returns its keys, or the first error. */
export async function readKeyFile(path: string): Promise<Result<readonly ClusterKey[]>> {
  let handle: FileHandle;
  try {
    // O_NOFOLLOW refuses a symbolic link, which could later point to another file. O_NONBLOCK keeps
    // a named pipe at this path from blocking the daemon's start.
    handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch (error) {
    return openFailure(path, error);
  }
  try {
    return await readOpenFile(handle, path);
  } catch (error) {
    return failure('HA_KEY_UNREADABLE', `${path} cannot be read: ${messageOf(error)}`);
  } finally {
    await handle.close();
  }
}

/** Reads the keys from the text of the file. `path` is only for messages. */
export function parseKeyFile(content: string, path: string): Result<readonly ClusterKey[]> {
  if (content.includes('\r')) {
    return failure(
      'HA_KEY_FORMAT',
      `${path}: the file contains carriage returns (Windows line ends); convert it to Unix format`,
    );
  }
  const keys: ClusterKey[] = [];
  for (const [index, line] of content.split('\n').entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue;
    const key = parseLine(line, `${path}:${index + 1}`);
    if (!key.ok) return key;
    keys.push(key.value);
  }
  if (keys.length === 0) return failure('HA_KEY_FORMAT', `${path}: the file contains no key`);
  if (keys.length > keysMax) {
    return failure('HA_KEY_FORMAT', `${path} has ${keys.length} keys, but at most 2 are allowed`);
  }
  if (keys.length === keysMax && keys[0]!.id === keys[1]!.id) {
    const {id} = keys[0]!;
    return failure('HA_KEY_FORMAT', `${path}: both keys have the id ${id}; the ids must differ`);
  }
  return ok(keys);
}

async function readOpenFile(
  handle: FileHandle,
  path: string,
): Promise<Result<readonly ClusterKey[]>> {
  const stat = await handle.stat();
  if (!stat.isFile()) {
    return failure('HA_KEY_KIND', `${path} is not a regular file`);
  }
  const mode = stat.mode & 0o777;
  if ((mode & 0o077) !== 0) {
    const found = mode.toString(8).padStart(4, '0');
    return failure('HA_KEY_MODE', `${path} has mode ${found}, but must have mode 0600`);
  }
  const writer = await foreignWriter(path);
  if (writer !== null) {
    const hint = `Run "${remedyOf(writer)}"; if others may have read the key, make a new one.`;
    return err({code: 'HA_KEY_OWNER', message: writerMessage(path, writer), hint});
  }
  if (stat.size > fileBytesMax) {
    const message = `${path}: the file is too large: ${stat.size} bytes (limit: ${fileBytesMax})`;
    return failure('HA_KEY_FORMAT', message);
  }
  return parseKeyFile(await handle.readFile('utf8'), path);
}

function parseLine(line: string, place: string): Result<ClusterKey> {
  const match = /^(\d{1,5}) ([0-9a-fA-F]+)$/.exec(line);
  const id = Number(match?.[1]);
  if (match === null || id < 1 || id > keyIdMax) {
    const message = `${place}: expected a key id (1 to 65535), a space and 64 hexadecimal digits`;
    return failure('HA_KEY_FORMAT', message);
  }
  const digits = match[2]!;
  if (digits.length !== 2 * secretBytes) {
    const message = `${place}: expected 64 hexadecimal digits, found ${digits.length}`;
    return failure('HA_KEY_FORMAT', message);
  }
  const secret = new Uint8Array(Buffer.from(digits, 'hex'));
  if (new Set(secret).size < distinctBytesMin || /0123456789abcdef/i.test(digits)) {
    return failure('HA_KEY_WEAK', `${place}: the key is weak: it is a pattern, not random`);
  }
  return ok({id, secret});
}

function openFailure(path: string, error: unknown): Result<never> {
  const code = (error as NodeJS.ErrnoException).code;
  if (code === 'ENOENT') {
    return failure('HA_KEY_MISSING', `${path}: the cluster key file does not exist`);
  }
  if (code === 'ELOOP' || code === 'EMLINK') {
    return failure('HA_KEY_KIND', `${path} is a symbolic link, but must be a regular file`);
  }
  return failure('HA_KEY_UNREADABLE', `${path} cannot be read: ${messageOf(error)}`);
}

function failure(code: KeyErrorCode, message: string): Result<never> {
  return err({code, message, hint: keyErrors[code]} satisfies HaError);
}
