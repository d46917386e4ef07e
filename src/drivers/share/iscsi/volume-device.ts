/** The device of a ZFS volume appears only after the command that has imported or cloned it. */

import {setTimeout as sleep} from 'node:timers/promises';
import {identify} from '../../kit/device-identity.ts';
import {Deadline, type ActContext} from '../../kit.ts';

/** How long to wait for it, ms. */
const deviceMsMax = 30_000;
const againMs = 100;

/** Waits for at most half of the time that is left. What needs the device reports its absence. */
export async function untilDevice(
  path: string,
  {signal, deadline}: Pick<ActContext, 'signal' | 'deadline'>,
): Promise<void> {
  const wait = Deadline.in(Math.min(deviceMsMax, deadline.leftMs / 2));
  while (!signal.aborted && !wait.isOver) {
    if ((await identify(path, wait.limitMs)) !== 'missing') return;
    await sleep(againMs);
  }
}
