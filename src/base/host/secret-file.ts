/**
 * Reads a file with a secret. The file is read at every use, so that the secret can be changed at
 * any time.
 */

import {constants} from 'node:fs';
import {open} from 'node:fs/promises';
import {writerSentence} from '../common/foreign-writer.ts';
import {foreignWriter} from './foreign-writer.ts';

export type Secret =
  | {readonly ok: true; readonly text: string}
  /** `code` is the errno name, if the system refused to open or read the file. */
  | {readonly ok: false; readonly fault: string; readonly code?: string};

/**
 * Returns an error message if the file is not protected well enough for a secret. Otherwise returns
 * null.
 */
type Judge = (path: string, mode: number) => Promise<string | null> | string | null;

const secretBytesMax = 1_024;
/** Maximum size of a private key, bytes. An RSA key of 16384 bits takes 12 KB. */
const keyBytesMax = 16 * 1_024;

/**
 * Reads a secret from the first line of a file. Never rejects. There is no timeout, so the caller
 * needs one in case the file system hangs.
 */
export function readSecret(path: string): Promise<Secret> {
  return firstLine(path, (at, mode) => accessFault(at, mode));
}

/**
 * Does the same as `readSecret`, but the file may belong to another user, such as the user of etcd.
 */
export function readForeignSecret(path: string): Promise<Secret> {
  return firstLine(path, readersFault);
}

/**
 * Reads a whole private key file. The file is refused if other users can read or change it, but the
 * user with the ID `owner` is trusted as its owner. Never rejects.
 */
export function readPrivateKey(path: string, owner: number | null = null): Promise<Secret> {
  return readWhole(path, keyBytesMax, (at, mode) => accessFault(at, mode, owner));
}

/**
 * Reads a file that holds the value of an environment variable. If `isSecret` is true, the file is
 * refused if other users can read it. Never rejects.
 */
export function readValue(
  path: string,
  {bytesMax, isSecret}: {readonly bytesMax: number; readonly isSecret: boolean},
): Promise<Secret> {
  return readWhole(path, bytesMax, (at, mode) => accessFault(at, isSecret ? mode : 0));
}

/**
 * Checks that no other user can read or change a secret file. Returns null if so, else an error
 * message with the command that protects the file. Never rejects.
 */
export async function accessFault(
  path: string,
  mode: number,
  owner: number | null = null,
): Promise<string | null> {
  const writer = await foreignWriter(path, {owner});
  return readersFault(path, mode) ?? (writer === null ? null : writerSentence(writer));
}

function readersFault(path: string, mode: number): string | null {
  return (mode & 0o077) === 0
    ? null
    : `${path}: others can read it. To correct this, run: chmod 600 ${path}`;
}

async function firstLine(path: string, judge: Judge): Promise<Secret> {
  // Only the first line is needed. The last argument makes `readWhole` accept a file that exceeds
  // the size limit, provided that the first line ends within the limit.
  const whole = await readWhole(path, secretBytesMax, judge, (text) => text.includes('\n'));
  if (!whole.ok) return whole;
  const [line = ''] = whole.text.split(/\r?\n/, 1);
  return line === ''
    ? {ok: false, fault: `${path}: its first line is empty`}
    : {ok: true, text: line};
}

/** Checks and reads a secret file. The caller needs a timeout, because a file system may hang. */
async function readWhole(
  path: string,
  bytesMax: number,
  judge: Judge,
  isEnough: (beginning: string) => boolean = () => false,
): Promise<Secret> {
  let file;
  try {
    // Without O_NONBLOCK, opening a pipe would wait until another program writes to it.
    file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const found = await file.stat();
    if (!found.isFile()) return {ok: false, fault: `${path}: it is not a regular file`};
    const fault = await judge(path, found.mode);
    if (fault !== null) return {ok: false, fault};
    const {buffer, bytesRead} = await file.read(Buffer.alloc(bytesMax + 1), 0, null, 0);
    const text = buffer.toString('utf8', 0, Math.min(bytesRead, bytesMax));
    if (bytesRead <= bytesMax || isEnough(text)) return {ok: true, text};
    return {ok: false, fault: `${path}: it is longer than ${bytesMax} bytes`};
  } catch (error) {
    const {code = 'unreadable'} = error as NodeJS.ErrnoException;
    return {ok: false, fault: `${path}: ${code}`, code};
  } finally {
    await file?.close();
  }
}
