/** The systems whose programs the drivers tell apart. */

import {system} from '../../base/os/system.ts';

export type Platform = 'linux' | 'freebsd';

export function platformHere(): Platform {
  return system.name === 'freebsd' ? 'freebsd' : 'linux';
}
