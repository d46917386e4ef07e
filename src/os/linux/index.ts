/** Linux. */

import type {OperatingSystem} from '../port.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';
import {zfs} from './zfs.ts';

export const linux: OperatingSystem = {
  name: 'linux',
  title: 'Linux',
  zfs,
  lacks: [],
  machine,
  network,
};
