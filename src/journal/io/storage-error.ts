/**
 * Builds the error messages for failed disk operations. A disk can become full, read-only or
 * unavailable at any time. So such errors are not thrown, but returned with advice on how to fix
 * them.
 */

import type {ErrorCode} from '../../base/common/error-codes.ts';
import {messageOf, type HaError} from '../../base/common/result.ts';

const hints: Readonly<Record<string, readonly [code: ErrorCode, hint: string]>> = {
  ENOSPC: ['HA_STORAGE_FULL', 'Free some space; then the daemon continues automatically.'],
  EDQUOT: ['HA_STORAGE_FULL', 'Raise the quota; then the daemon continues automatically.'],
  EROFS: [
    'HA_STORAGE_READ_ONLY',
    'Remount the file system read-write; then the daemon continues automatically.',
  ],
  EACCES: ['HA_STORAGE_NOT_PERMITTED', "Make the daemon's user the owner of the directory."],
  EPERM: ['HA_STORAGE_NOT_PERMITTED', "Make the daemon's user the owner of the directory."],
  EIO: ['HA_STORAGE_IO', 'Look for disk errors in the kernel log.'],
};

/** Builds the error "can not DOING PATH: ...". `doing` is a verb such as "append to" or "write". */
export function storageError(doing: string, path: string, cause: unknown): HaError {
  const errno = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown';
  const [code, hint] = hints[errno] ?? ['HA_STORAGE_IO', 'Check the state directory.'];
  return {code, message: `cannot ${doing} ${path}: ${messageOf(cause)}`, hint};
}
