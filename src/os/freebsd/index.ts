/** FreeBSD. */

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
import {events} from './events.ts';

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
