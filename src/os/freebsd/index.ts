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

export const freebsd: OperatingSystem = {
  name: 'freebsd',
  title: 'FreeBSD',
  zfs,
  processes,
  runningAs,
  arrayDisks: null,
  lacks,
  machine,
  network,
  watchdog,
  storage,
};
