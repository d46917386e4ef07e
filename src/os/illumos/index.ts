/** illumos and Solaris. */

import type {OperatingSystem} from '../port.ts';
import {lacks} from './lacks.ts';

export const illumos: OperatingSystem = {
  name: 'illumos',
  title: 'illumos',
  lacks,
};
