/** chroot(8) to `/` sets user and groups, needs no login shell, and does not fork (chroot.c). */

import {commonLimits, shellRunningAs} from '../shell-run-as.ts';

/** The options and units of sh(1) are listed in usr.bin/limits/limits.c. */
export const runningAs = shellRunningAs(
  {...commonLimits, memlock: ['-l', 1_024], nproc: ['-u', 1], rss: ['-m', 1_024]},
  (options) => ['chroot', ...options, '/'],
);
