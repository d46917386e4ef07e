/** Whether the machine has processor time to spare. */

import {availableParallelism, cpus, loadavg} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';

const sampleMs = 100;
/** Time in which a processor waits for a disk, or belongs to another guest, is not idle. */
const idleShareMin = 0.1;
/** The load shows it if this process may only use some of the processors. */
const loadMax = 2;

export async function isBusy(): Promise<boolean> {
  if (loadavg()[0]! > loadMax * availableParallelism()) return true;
  const idleMs = (): number => {
    const all = cpus();
    return all.reduce((sum, {times}) => sum + times.idle, 0) / Math.max(1, all.length);
  };
  const before = idleMs();
  await sleep(sampleMs);
  return idleMs() - before < sampleMs * idleShareMin;
}
