/**
 * Tests whether the state directory can still be written. A standby may have nothing to save for
 * days, so without this test a full file system would be noticed only in the middle of a takeover.
 */

import {access, constants, rm, statfs, writeFile} from 'node:fs/promises';
import type {HaError} from '../../base/common/result.ts';
import {storageError} from '../../journal/io/storage-error.ts';

/** Below this much free space, only a write shows whether the daemon may use reserved blocks. */
const scarceBytes = 2 ** 20;
/** The size of that write, which is enough for the records of a start. */
const testBytes = 16 * 2 ** 10;

/** Returns the error that a write would get, or null. Writes only if space is scarce. */
export async function spaceFault(directory: string): Promise<HaError | null> {
  const path = `${directory}/write-test`;
  try {
    await access(directory, constants.W_OK);
    const {bavail, bsize} = await statfs(directory);
    if (bavail * bsize >= scarceBytes) return null;
    try {
      await writeFile(path, Buffer.alloc(testBytes, 'x'), {mode: 0o600});
    } finally {
      await rm(path, {force: true});
    }
    return null;
  } catch (error) {
    // Other errors, such as a lack of file descriptors, do not affect the files that are open.
    const {code = ''} = error as NodeJS.ErrnoException;
    const isCertain = ['ENOSPC', 'EDQUOT', 'EROFS'].includes(code);
    return isCertain ? storageError('write to', directory, error) : null;
  }
}
