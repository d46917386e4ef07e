/** The boot, the lock and the reset on Linux. */

import {readFileSync, readlinkSync, writeFileSync} from 'node:fs';
import {readFile, stat} from 'node:fs/promises';
import {createServer} from 'node:net';
import {err, messageOf, ok, type Result} from '../../common/result.ts';
import type {Lock, Machine} from '../parts/machine.ts';
import {socketOwner} from './socket-owner.ts';
import {autoboot, openTimer} from './reset-timer.ts';
import {readOr} from './file-text.ts';

const bootIdPath = '/proc/sys/kernel/random/boot_id';
/** The process namespace of the machine itself has this number (linux/proc_ns.h). */
const firstNamespace = 'pid:[4026531836]';
/** The bit of CAP_SYS_BOOT (linux/capability.h). */
const bootCapability = 22n;

export const machine: Machine = {
  bootId,
  lock,
  reset: {fault, byKernel, command: ['reboot', '-f', '-f'], openTimer},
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
  const koffi = await import('koffi');
  koffi.load(null).func('int reboot(int)')(autoboot);
  throw new Error(`reboot(2) has failed with error ${koffi.errno()}`);
}

/** Returns the free fraction of the swap space from the text of /proc/meminfo. */
export function swapFreeIn(text: string): number {
  const kilobytes = (name: string): number =>
    Number(new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(text)?.[1] ?? 0);
  const total = kilobytes('SwapTotal');
  return total === 0 ? 1 : kilobytes('SwapFree') / total;
}
