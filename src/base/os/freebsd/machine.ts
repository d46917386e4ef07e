/** The boot, the lock and the reset on FreeBSD. */

import {readFile, rename, writeFile} from 'node:fs/promises';
import {err, ok, type Result} from '../../common/result.ts';
import type {Ask, BootPlace, Machine, ShutdownLimit} from '../parts/machine.ts';
import {plainMachine, plainReset} from '../plain.ts';
import {loadLibc} from '../libc.ts';

/** init must wait longer than rc.shutdown, s. */
const initMargin = 60;

/**
 * Both rc.shutdown and init have a time limit. If rc.shutdown runs longer than init allows, the
 * machine stays in single-user mode (rc.conf(5), init(8)).
 */
export const shutdownLimits: readonly ShutdownLimit[] = [
  // `sysrc` normally finds the default of 90 s in /etc/defaults/rc.conf. If it finds no value at
  // all, rc.shutdown has no timeout, hence `Infinity`.
  {
    ask: ['sysrc', '-n', 'rcshutdown_timeout'],
    set: (seconds) => `sysrc rcshutdown_timeout=${seconds}`,
    usual: Infinity,
  },
  {
    ask: ['sysctl', '-n', 'kern.init_shutdown_timeout'],
    // sysrc refuses a name with dots.
    set: (seconds) => {
      const line = `kern.init_shutdown_timeout=${seconds + initMargin}`;
      return `sysctl ${line}; echo ${line} >>/etc/sysctl.conf`;
    },
    usual: 120,
  },
];

/** RB_NOSYNC of sys/sys/reboot.h. */
const noSync = 0x4;

export const machine: Machine = {
  ...plainMachine,
  bootId,
  shutdownLimits,
  reset: {...plainReset, byKernel, command: ['reboot', '-n', '-q']},
};

/**
 * A boot is named after its time, as release 0.2 stored it. Each step of the clock moves that time,
 * so the first name is kept in a file, together with `kern.boot_id`. Before FreeBSD 13 there is
 * only the time.
 */
async function bootId(ask: Ask, {state, isOwner = false}: BootPlace): Promise<Result<string>> {
  const path = `${state}/boot-name`;
  const id = /Dump:0x([\da-f]{32})/.exec((await ask(['sysctl', '-nx', 'kern.boot_id'])) ?? '')?.[1];
  const [keptId, kept] = (await readFile(path, 'utf8').catch(() => '')).trim().split(' ');
  if (kept !== undefined && keptId === id) return ok(kept);
  if (kept !== undefined && id === undefined) {
    const hint = `If this kernel does not have it, remove ${path}.`;
    return err({code: 'HA_BOOT_ID', message: 'sysctl does not show kern.boot_id', hint});
  }
  const time = parseBootTime((await ask(['sysctl', '-n', 'kern.boottime'])) ?? '');
  if (!time.ok || id === undefined) return time;
  // A machine without a clock of its own can boot twice at the same time.
  const name = kept?.startsWith(time.value) === true ? `${time.value}-${id}` : time.value;
  if (!isOwner) return ok(name);
  try {
    await writeFile(`${path}.new`, `${id} ${name}\n`, {mode: 0o600, flush: true});
    await rename(`${path}.new`, path);
    return ok(name);
  } catch (cause) {
    return err({code: 'HA_BOOT_ID', message: `${path}: ${String(cause)}`});
  }
}

/**
 * Parses the time of the boot as sysctl(8) prints it: `{ sec = 1795176000, usec = 5021 } Fri Nov 20
 * ...`.
 */
export function parseBootTime(text: string): Result<string> {
  const match = /\bsec = (\d+)/.exec(text);
  if (match !== null) return ok(`boottime-${match[1]!}`);
  const message = `the output of "sysctl -n kern.boottime" is not a boot time: "${text.trim()}"`;
  return err({code: 'HA_BOOT_ID', message});
}

async function byKernel(): Promise<void> {
  const {koffi, libc} = await loadLibc();
  libc.func('int reboot(int)')(noSync);
  throw new Error(`reboot(2) has failed with error ${koffi.errno()}`);
}
