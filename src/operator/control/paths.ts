/** The path of the socket through which clients reach the daemon. */

import {limits} from '../../base/common/limit-table.ts';

/** The longest socket path that every system supports, without the terminating zero byte. */
export const socketPathCharsMax = limits.running.socketPathBytes.most;

/** The control socket in the run directory. */
export function controlSocketPath(runDirectory: string): string {
  return `${runDirectory.replace(/\/+$/, '')}/ha.sock`;
}
