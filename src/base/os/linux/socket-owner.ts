/**
 * Finds out which user holds an abstract Unix socket on Linux, by searching /proc for the process
 * that has it open. The daemon uses such a socket as its lock, but any user can create a socket of
 * any name. The owner shows whether the lock is really held by another daemon.
 */

import {readdir, readFile, readlink} from 'node:fs/promises';

/**
 * Returns the user id of the socket's owner, or null if no process has the socket open. Pass `name`
 * without its leading zero byte.
 */
export async function socketOwner(name: string): Promise<number | null> {
  const table = await readFile('/proc/net/unix', 'utf8');
  const line = table.split('\n').find((one) => one.endsWith(` @${name}`));
  const inode = line?.trim().split(/\s+/)[6];
  if (inode === undefined) return null;
  for (const pid of await readdir('/proc')) {
    if (/^\d+$/.test(pid) && (await holds(pid, `socket:[${inode}]`))) {
      // Read the user id from `status`. The owner of /proc/PID is not reliable: an unprivileged
      // process can make it appear as root.
      const status = await readFile(`/proc/${pid}/status`, 'utf8');
      return Number(/^Uid:\s+(\d+)/m.exec(status)?.[1] ?? Number.NaN);
    }
  }
  return null;
}

async function holds(pid: string, wanted: string): Promise<boolean> {
  const folder = `/proc/${pid}/fd`;
  // The process has ended, or its data can not be read.
  const files = await readdir(folder).catch(() => []);
  for (const file of files) {
    if ((await readlink(`${folder}/${file}`).catch(() => '')) === wanted) return true;
  }
  return false;
}
