/** FreeBSD. */

import type {OperatingSystem} from '../port.ts';
import {lacks} from './lacks.ts';
import {machine} from './machine.ts';
import {network} from './network.ts';

export const freebsd: OperatingSystem = {
  name: 'freebsd',
  title: 'FreeBSD',
  lacks,
  machine,
  network,
};
