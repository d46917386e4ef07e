/** FreeBSD. */

import type {OperatingSystem} from '../port.ts';

export const freebsd: OperatingSystem = {
  name: 'freebsd',
  title: 'FreeBSD',
};
