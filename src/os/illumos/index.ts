/** illumos and Solaris. */

import type {OperatingSystem} from '../port.ts';

export const illumos: OperatingSystem = {
  name: 'illumos',
  title: 'illumos',
};
