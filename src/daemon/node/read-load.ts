/** Reads the load of this node from its kernel. This never waits for a disk. */

import {freemem, loadavg, totalmem} from 'node:os';
import {nodeLoad, type NodeLoad} from '../../base/common/node-load.ts';
import {system} from '../../base/os/system.ts';

export function readLoad(): NodeLoad {
  const [, , average = 0] = loadavg();
  return nodeLoad({
    average,
    memoryFree: freemem() / totalmem(),
    swapFree: system.machine.swapFree(),
  });
}
