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
import {watchdog} from './watchdog.ts';
import {zfs} from './zfs.ts';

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
