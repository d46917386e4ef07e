/**
 * Reads the CHAP secret that clients need to log in. It is the only line of a file that only root
 * can read.
 */

import {readFile, stat} from 'node:fs/promises';
import type {IscsiShare} from './type.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {accessFault} from '../../../base/host/secret-file.ts';

/** Timeout for reading the file, ms. After it, the file system counts as hung. */
const readMsMax = 5_000;
/**
 * A valid secret has at least twelve characters (RFC 7143, 9.2.1). Double quotes and backslashes
 * are not allowed, because one of the supported iSCSI servers needs the secret as a quoted string,
 * and these characters would break the quoting.
 */
const pattern = /^[\x21\x23-\x5b\x5d-\x7e]{12,255}$/;

/** Returns the CHAP secret, or null if clients need none. */
export async function readSecret({
  chap,
}: IscsiShare): Promise<string | {readonly fault: string} | null> {
  if (chap === null) return null;
  const {file} = chap;
  const late = {fault: `${file}: its file system does not answer`};
  return inTime({name: `secret ${file}`, deadlineMs: readMsMax, late}, async () => {
    try {
      const {mode} = await stat(file);
      const fault = await accessFault(file, mode);
      if (fault !== null) return {fault};
      const secret = (await readFile(file, 'utf8')).replace(/\n$/, '');
      if (pattern.test(secret)) return secret;
      return {
        fault:
          `${file}: the CHAP secret must be one line of 12 to 255 characters, ` +
          'without spaces, quotes or backslashes',
      };
    } catch (error) {
      return {fault: `${file} can not be read: ${(error as NodeJS.ErrnoException).code}`};
    }
  });
}
