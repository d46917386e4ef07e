/** Linux. */

import type {OperatingSystem} from '../port.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';

export const linux: OperatingSystem = {
  name: 'linux',
  title: 'Linux',
  lacks: [],
  machine,
  network,
};
