/** The boot, the lock and the reset on Linux. */

import {readdir, readFile, readlink, stat} from 'node:fs/promises';
import {readFileSync, readlinkSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:net';
import {err, messageOf, ok, type Result} from '../../common/result.ts';
import type {Lock, Machine} from '../parts/machine.ts';
import {rebootDenial} from './reboot-trial.ts';
import {autoboot, openTimer} from './reset-timer.ts';
import {readOr} from './file-text.ts';
import {loadLibc} from '../libc.ts';

const bootIdPath = '/proc/sys/kernel/random/boot_id';
/** The process namespace of the machine itself has this number (linux/proc_ns.h). */
const firstNamespace = 'pid:[4026531836]';
/** The bit of CAP_SYS_BOOT (linux/capability.h). */
const bootCapability = 22n;

export const machine: Machine = {
  bootId,
  lock,
  reset: {fault, denial: rebootDenial, byKernel, command: ['reboot', '-f', '-f'], openTimer},
  loadRequired: loadLibc,
  missingCalls: async () => (await import('./native-calls.ts')).missingCalls(),
  swapFree: () => swapFreeIn(readOr(() => readFileSync('/proc/meminfo', 'utf8'))),
  terminalName: () => readOr(() => readlinkSync('/proc/self/fd/0')).replace(/^\/dev\//, '') || null,
  shutdownLimits: [],
};

async function bootId(): Promise<Result<string>> {
  try {
    return ok((await readFile(bootIdPath, 'utf8')).trim());
  } catch (cause) {
    const message = `${bootIdPath}: ${messageOf(cause)}`;
    return err({code: 'HA_BOOT_ID', message, hint: 'Mount /proc.'});
  }
}

/**
 * An abstract socket, named after the device and inode of the directory. It is ignored if it
 * belongs to another user, because any user can create a socket of that name.
 */
async function lock(directory: string): Promise<Lock | null> {
  const {dev, ino} = await stat(directory, {bigint: true});
  const server = createServer((socket) => socket.destroy()).unref();
  const name = `understudy-state-${dev}-${ino}`;
  const isOurs = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false));
    server.listen({path: `\0${name}`}, () => resolve(true));
  });
  if (isOurs) return {release: () => void server.close()};
  const owner = await socketOwner(name).catch(() => null);
  return owner !== null && owner !== process.getuid?.() ? {release: () => undefined} : null;
}

function fault(): string | null {
  const bits = /^CapEff:\s*(\w+)$/m.exec(readOr(() => readFileSync('/proc/self/status', 'utf8')));
  const mayBoot = bits !== null && ((BigInt(`0x${bits[1]}`) >> bootCapability) & 1n) === 1n;
  return mayBoot ? null : 'the daemon lacks the capability CAP_SYS_BOOT';
}

/** In a container the trigger would reset the host. There reboot(2) ends just the container. */
async function byKernel(): Promise<void> {
  try {
    // Synchronous, because a hung disk may block all threads.
    if (readOr(() => readlinkSync('/proc/self/ns/pid')) === firstNamespace) {
      writeFileSync('/proc/sysrq-trigger', 'b', {flag: 'r+'});
    }
  } catch {
    // The kernel has no trigger, or it is read-only.
  }
  const {koffi, libc} = await loadLibc();
  libc.func('int reboot(int)')(autoboot);
  throw new Error(`reboot(2) has failed with error ${koffi.errno()}`);
}

/** Returns the free fraction of the swap space from the text of /proc/meminfo. */
export function swapFreeIn(text: string): number {
  const kilobytes = (name: string): number =>
    Number(new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(text)?.[1] ?? 0);
  const total = kilobytes('SwapTotal');
  return total === 0 ? 1 : kilobytes('SwapFree') / total;
}

// Finds out which user holds an abstract Unix socket on Linux, by searching /proc for the process
// that has it open. The daemon uses such a socket as its lock, but any user can create a socket of
// any name. The owner shows whether the lock is really held by another daemon.

/**
 * Returns the user id of the socket's owner, or null if no process has the socket open. Pass `name`
 * without its leading zero byte.
 */
async function socketOwner(name: string): Promise<number | null> {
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
