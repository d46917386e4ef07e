/** Linux. */

import type {OperatingSystem} from '../port.ts';

export const linux: OperatingSystem = {
  name: 'linux',
  title: 'Linux',
  lacks: [],
};
