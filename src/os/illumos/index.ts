/** illumos and Solaris. */

import type {OperatingSystem} from '../port.ts';
import {lacks} from './lacks.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';
import {zfs} from './zfs.ts';
import {processes} from './processes.ts';
import {runningAs} from './run-as.ts';
import {watchdog} from './watchdog.ts';
import {storage} from './mounts.ts';
import {plainSystem} from '../plain.ts';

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
