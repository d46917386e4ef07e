/** FreeBSD. */

import type {OperatingSystem} from '../port.ts';
import {lacks} from './lacks.ts';

export const freebsd: OperatingSystem = {
  name: 'freebsd',
  title: 'FreeBSD',
  lacks,
};
