/**
 * Ensures that only one daemon uses a state directory.
 *
 * On Linux, the lock is an abstract Unix socket, named after the device and inode of the directory.
 * The kernel releases it when the process exits.
 *
 * Other systems have no such lock. There, a second daemon exits only because it finds the control
 * socket in use.
 *
 * On Linux, the lock is ignored if the abstract socket belongs to another user. Otherwise any user
 * could block the daemon by creating a socket of that name.
 */

import {createServer} from 'node:net';
import type {Server} from 'node:net';
import {readFile, rename, stat, unlink, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {err, ok} from '../../kernel/result.ts';
import type {Result} from '../../kernel/result.ts';
import {socketOwner} from './socket-owner.ts';

export interface InstanceLock {
  release(): void;
}

/** Locks the state directory. Returns `HA_ALREADY_RUNNING` if another daemon uses it. */
export async function lockState(directory: string, pidFile: string): Promise<Result<InstanceLock>> {
  if (process.platform !== 'linux') return ok({release: () => undefined});
  const {dev, ino} = await stat(directory, {bigint: true});
  const server = createServer((socket) => socket.destroy());
  const name = `understudy-state-${dev}-${ino}`;
  if (await listen(server, `\0${name}`)) {
    server.unref();
    return ok({release: () => void server.close()});
  }
  const owner = await socketOwner(name).catch(() => null);
  const isForeign = owner !== null && owner !== process.getuid?.();
  return isForeign ? ok({release: () => undefined}) : err(await alreadyRunning(directory, pidFile));
}

export async function alreadyRunning(
  directory: string,
  pidFile: string,
): Promise<{readonly code: string; readonly message: string; readonly hint: string}> {
  const pid = await readPid(pidFile);
  return {
    code: 'HA_ALREADY_RUNNING',
    message: `another daemon${pid === null ? '' : ` (pid ${pid})`} already uses ${directory}`,
    hint: 'Stop it with "ha daemon stop", or give the new daemon its own --state and --run.',
  };
}

function listen(server: Server, path: string): Promise<boolean> {
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen({path}, () => resolve(true));
  });
}

export function pidFilePath(runDirectory: string): string {
  return join(runDirectory, 'daemon.pid');
}

/**
 * Writes the process id and the boot id. After a reboot, the boot id shows that the process id is
 * no longer valid.
 */
export async function writePid(path: string, bootId: string): Promise<void> {
  const temporary = `${path}.${process.pid}`;
  await writeFile(temporary, `${process.pid}\n${bootId}\n`, {mode: 0o600});
  await rename(temporary, path);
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
