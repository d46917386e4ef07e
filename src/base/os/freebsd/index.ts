/** FreeBSD. */

import {plainSystem} from '../plain.ts';
import type {OperatingSystem} from '../port.ts';
import {columns, psProcesses} from '../ps-table.ts';
import {commonLimits, shellRunningAs} from '../shell-run-as.ts';
import {events} from './events.ts';
import {machine} from './machine.ts';
import {storage} from './mounts.ts';
import {network} from './network.ts';
import {watchdog} from './watchdog.ts';
import type {Lack} from '../../common/lack.ts';
import {onlyOnLinux} from '../parts/lacks.ts';
import type {Zfs} from '../parts/zfs.ts';

const zfs: Zfs = {
  poolStates: null,
  volumes: '/dev/zvol',
  hasBlkid: false,
  newHostId: 'uuidgen >/etc/hostid; service hostid start',
};

const lacks: readonly Lack[] = [...onlyOnLinux];

/**
 * The options and columns are those of bin/ps/ps.c and keyword.c. procfs is never read: it is
 * optional, and has other files (sys/fs/procfs/procfs.c).
 */
const processes = psProcesses({
  facts: ['-ax', ...columns('pid', 'ppid', 'pgid', 'sid', 'stat', 'ucomm')],
  environments: ['-axeww', ...columns('pid', 'command')],
  commandLines: ['-axww', ...columns('pid', 'command')],
});

/**
 * chroot(8) to `/` sets user and groups, needs no login shell, and does not fork (chroot.c). The
 * options and units of sh(1) are listed in usr.bin/limits/limits.c.
 */
const runningAs = shellRunningAs(
  {...commonLimits, memlock: ['-l', 1_024], nproc: ['-u', 1], rss: ['-m', 1_024]},
  (options) => ['chroot', ...options, '/'],
);

export const freebsd: OperatingSystem = {
  ...plainSystem,
  name: 'freebsd',
  title: 'FreeBSD',
  zfs,
  processes,
  runningAs,
  events,
  ocfRoot: '/usr/local/lib/ocf',
  lacks,
  machine,
  network,
  watchdog,
  storage,
};
