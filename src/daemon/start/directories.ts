/**
 * Protects the directories of the daemon. The daemon runs as root, so other users must not be able
 * to write to them. The daemon refuses to start if it can not make them private.
 */

import {chmod, mkdir, readdir, stat} from 'node:fs/promises';
import {foreignWriter} from '../../base/host/foreign-writer.ts';
import {storageError} from '../../journal/io/storage-error.ts';
import {remedyOf, writerMessage} from '../../base/common/foreign-writer.ts';
import {err, ok, type HaError, type Result} from '../../base/common/result.ts';

/** Entries that the daemon creates. Any one of them shows that a daemon has used the directory. */
const ownNames = ['ha.sock', 'daemon.pid', 'facts.json', 'journal'];
/**
 * Entries that a freshly formatted file system has. A directory with only these counts as empty.
 */
const noNames = ['lost+found'];

/**
 * Creates the directory with mode 0700, or makes an existing one private. On failure, returns
 * either a file system error, or `HA_DIRECTORY` with a hint for the operator.
 */
export async function claimDirectory(path: string): Promise<Result<void>> {
  try {
    await mkdir(path, {recursive: true, mode: 0o700});
    const entry = await stat(path);
    const fault =
      (await writerFault(path)) ??
      (entry.isDirectory() ? null : kindFault(path)) ??
      ((entry.mode & 0o077) === 0 ? null : sharedFault(path, await readdir(path)));
    if (fault !== null) return err(fault);
    await chmod(path, 0o700);
    return ok(undefined);
  } catch (cause) {
    return err(storageError('create the directory', path, cause));
  }
}

async function writerFault(path: string): Promise<HaError | null> {
  const writer = await foreignWriter(path);
  return writer === null ? null : refusal(writerMessage(path, writer), remedyOf(writer));
}

function kindFault(path: string): HaError {
  const message = `${path} is not a directory`;
  return refusal(message, `Move ${path} away.`);
}

/**
 * Refuses a directory that other programs also use. The daemon makes its directories private, and
 * doing that to `/run` or `/var/lib` would break the whole system.
 */
function sharedFault(path: string, names: readonly string[]): HaError | null {
  const foreign = names.find((name) => !noNames.includes(name));
  if (foreign === undefined || names.some((name) => ownNames.includes(name))) return null;
  const message =
    `the daemon needs a directory of its own, but ${path} contains ${foreign}, ` +
    'which does not belong to the daemon';
  return refusal(message, `Use ${path}/ha instead.`);
}

function refusal(message: string, hint: string): HaError {
  return {code: 'HA_DIRECTORY', message, hint};
}
