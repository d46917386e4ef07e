/** The boot, the lock and the reset on illumos and Solaris. */

import {randomUUID} from 'node:crypto';
import {readlink, symlink} from 'node:fs/promises';
import {err, ok, type Result} from '../../common/result.ts';
import type {Machine} from '../parts/machine.ts';
import {plainMachine, plainReset} from '../plain.ts';

export const machine: Machine = {
  ...plainMachine,
  // The kernel has no id. This folder is in memory, and empty after each boot.
  bootId: () => idAt('/etc/svc/volatile/ha.boot-id'),
  reset: {
    ...plainReset,
    byKernel: () => Promise.reject(new Error('koffi has no build for this system')),
    // A_REBOOT and AD_BOOT. reboot(8) would signal all processes and wait 5 s, even with -q.
    command: ['uadmin', '1', '1'],
  },
};

/** The first caller makes the id. It is the target of a link, which appears whole or not at all. */
export async function idAt(path: string): Promise<Result<string>> {
  const fault = await symlink(randomUUID(), path).catch(String);
  const id = await readlink(path).catch(() => null);
  if (id !== null) return ok(id);
  return err({code: 'HA_BOOT_ID', message: fault ?? path, hint: 'Start the daemon as root.'});
}
