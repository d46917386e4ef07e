/** The device of a ZFS volume appears only after the command that has imported or cloned it. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {DriverContext} from '../../../failover/types.ts';
import {identify} from '../../fs/device-identity.ts';

/** How long to wait for it, ms. */
const deviceMsMax = 30_000;
const againMs = 100;

/** Waits for at most half of the time that is left. What needs the device reports its absence. */
export async function untilDevice(
  path: string,
  {signal, deadlineMs}: Pick<DriverContext, 'signal' | 'deadlineMs'>,
): Promise<void> {
  const waitMs = Math.min(deviceMsMax, deadlineMs / 2);
  const dueMs = performance.now() + waitMs;
  while (!signal.aborted && performance.now() < dueMs) {
    if ((await identify(path, waitMs)) !== 'missing') return;
    await sleep(againMs);
  }
}
