/** Linux. */

import type {OperatingSystem} from '../port.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';
import {zfs} from './zfs.ts';
import {processes} from './processes.ts';
import {runningAs} from './run-as.ts';

export const linux: OperatingSystem = {
  name: 'linux',
  title: 'Linux',
  zfs,
  processes,
  runningAs,
  lacks: [],
  machine,
  network,
};
