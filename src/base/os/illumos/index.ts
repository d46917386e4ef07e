/** illumos and Solaris. */

import {commandLine} from '../../common/shell-word.ts';
import {plainSystem} from '../plain.ts';
import type {OperatingSystem} from '../port.ts';
import {columns, psProcesses} from '../ps-table.ts';
import {commonLimits, inShell, shellRunningAs} from '../shell-run-as.ts';
import {lacks} from './lacks.ts';
import {machine} from './machine.ts';
import {storage} from './mounts.ts';
import {network} from './network.ts';
import type {Zfs} from '../parts/zfs.ts';
import type {Watchdogs} from '../parts/watchdog.ts';

const lack = 'illumos has no watchdog that ha can feed';

/** illumos and Solaris have no watchdog that a program could feed. */
const watchdog: Watchdogs = {
  lack,
  pathOf: (path) => path,
  open: () => Promise.reject(new Error(lack)),
  facts: () => Promise.reject(new Error(lack)),
  isCounting: async () => false,
  isVirtual: async () => null,
};

/** ZFS on illumos. On x86 a boot creates the host id if its file is missing. */
const zfs: Zfs = {
  poolStates: null,
  volumes: '/dev/zvol/rdsk',
  hasBlkid: false,
  newHostId: 'rm -f /etc/hostid; init 6',
};

/** ps has columns only with a dash (cmd/ps/ps.c), and environments only without one (ucbps.c). */
const processes = psProcesses({
  facts: ['-A', ...columns('pid', 'ppid', 'pgid', 'sid', 's', 'fname')],
  environments: ['axeww'],
  commandLines: ['axww'],
});

/** pcred(1) sets the user and the groups of the shell that calls it (cmd/ptools/pcred/pcred.c). */
const runningAs = shellRunningAs(commonLimits, (options) =>
  inShell([[`${commandLine(['pcred', ...options])} $$`, 'the user and the groups']]),
);

export const illumos: OperatingSystem = {
  ...plainSystem,
  name: 'illumos',
  title: 'illumos',
  zfs,
  processes,
  runningAs,
  events: [],
  ocfRoot: '/usr/lib/ocf',
  lacks,
  machine,
  network,
  watchdog,
  storage,
};
