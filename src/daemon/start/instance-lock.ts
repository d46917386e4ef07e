/** Ensures that only one daemon uses a state directory. */

import {readFile, unlink} from 'node:fs/promises';
import {join} from 'node:path';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';
import {storageError} from '../../journal/io/storage-error.ts';
import type {Lock as InstanceLock} from '../../base/os/parts/machine.ts';
import {system} from '../../base/os/system.ts';
import {replaceFile} from '../../base/host/replace-file.ts';

export type {InstanceLock};

/** Locks the state directory. Returns `HA_ALREADY_RUNNING` if another daemon uses it. */
export async function lockState(directory: string, pidFile: string): Promise<Result<InstanceLock>> {
  try {
    const lock = await system.machine.lock(directory);
    return lock === null ? err(await alreadyRunning(directory, pidFile)) : ok(lock);
  } catch (cause) {
    return err(storageError('write', directory, cause));
  }
}

export async function alreadyRunning(
  directory: string,
  pidFile: string,
): Promise<Required<HaError>> {
  const pid = await readPid(pidFile);
  return {
    code: 'HA_ALREADY_RUNNING',
    message: `another daemon${pid === null ? '' : ` (pid ${pid})`} already uses ${directory}`,
    hint: 'Stop it with "ha daemon stop", or give the new daemon its own --state and --run.',
  };
}

export function pidFilePath(runDirectory: string): string {
  return join(runDirectory, 'daemon.pid');
}

/**
 * Writes the process id and the boot id. After a reboot, the boot id shows that the process id is
 * no longer valid.
 */
export async function writePid(path: string, bootId: string): Promise<void> {
  await replaceFile(path, `${process.pid}\n${bootId}\n`, {sync: 'nothing', isShared: true});
}

/** Returns null if there is no valid process id. */
async function readPid(path: string): Promise<number | null> {
  try {
    const pid = Number((await readFile(path, 'utf8')).split('\n', 1)[0]);
    return Number.isSafeInteger(pid) && pid > 0 ? pid : null;
  } catch {
    return null; // The error is ignored, because the process id is only needed for a message.
  }
}

export async function removePid(path: string): Promise<void> {
  if ((await readPid(path)) === process.pid) await unlink(path);
}
