/** Reads the mount table of this host. */

import {stat, statfs} from 'node:fs/promises';
import {inTime} from '../../base/host/in-time.ts';
import {sharedRead} from '../kit/shared-read.ts';
import {system} from '../../base/os/system.ts';
import {query} from '../../base/host/query.ts';
import type {Mount} from '../kit/mount-table.ts';

/** The mounts, or an error message that says why they could not be read. */
export type MountsRead = readonly Mount[] | string;

export const readMounts = sharedRead(() => system.storage.mounts(query));

/** `io-error` is the answer EIO. `silent` is any other error, or no answer in time. */
export type MountAnswer = 'answers' | 'io-error' | 'silent';

/**
 * Asks the file system at a mount point. statfs(2) alone is not enough: after an XFS error it still
 * succeeds, whereas stat(2) fails.
 */
export async function askMount(path: string, deadlineMs: number): Promise<MountAnswer> {
  const ask = (): Promise<MountAnswer> =>
    Promise.all([statfs(path), stat(path)]).then(
      () => 'answers',
      (error: unknown) => ((error as NodeJS.ErrnoException).code === 'EIO' ? 'io-error' : 'silent'),
    );
  return inTime({name: `mount ${path}`, deadlineMs, late: 'silent' as const}, ask);
}

export async function mountAnswers(path: string, deadlineMs: number): Promise<boolean> {
  return (await askMount(path, deadlineMs)) === 'answers';
}
