/** The programs answer as those of FreeBSD 14 do: sysrc(8), sysctl(8). */

import {expect, test} from 'vitest';
import {shutdownFault, type Ask} from '../../../src/daemon/start/shutdown-limits.ts';
import {shutdownLimits} from '../../../src/base/os/freebsd/machine.ts';

const host =
  (rc: string, init: string): Ask =>
  async ([program]) =>
    program === 'sysrc' ? rc : init;

test.each<[string, number, [string, string], string | null]>([
  ['the usual limits suffice', 90, ['90\n', '120\n'], null],
  [
    'rc.shutdown ends too early',
    100,
    ['90\n', '120\n'],
    'they might need 1m40s. To raise the limit, run: sysrc rcshutdown_timeout=100',
  ],
  [
    'both end too early',
    600,
    ['90\n', '120\n'],
    '1m30s for the services to stop, but they might need 10m. To raise the limit, run: ' +
      'sysrc rcshutdown_timeout=600; ' +
      'sysctl kern.init_shutdown_timeout=660; ' +
      'echo kern.init_shutdown_timeout=660 >>/etc/sysctl.conf',
  ],
  ['both were raised', 600, ['600\n', '900\n'], null],
  ['init alone ends too early', 600, ['600\n', '0\n'], 'kern.init_shutdown_timeout=660'],
  ['rc.shutdown waits for ever, and init for its 120 s', 121, ['\n', ''], 'waits only 2m for'],
])('%s', async (_, seconds, [rc, init], expected) => {
  const fault = await shutdownFault(seconds * 1_000, host(rc, init), shutdownLimits);
  if (expected === null) expect(fault).toBeNull();
  else expect(fault).toContain(expected);
});
