/**
 * Limits how many processes are created at the same time. Each spawn blocks a thread until the
 * program has started. If the program is on a mount that hangs, the thread is blocked for good.
 */

import {Places} from '../common/places.ts';
import {Deadline} from '../os/deadline.ts';

/**
 * At most four spawns run at a time. The daemon has sixteen threads, so enough remain for other
 * work.
 */
const lanes = new Places(4);
const underWay = new Set<Promise<unknown>>();
/** The longest time to wait for processes that are being created, ms. */
const settleMsMax = 250;

/**
 * Runs the spawn function `make` as soon as a slot is free. The wait has no timeout, so `make` must
 * check whether its deadline has passed meanwhile.
 */
export function inSpawnLane<Value>(make: () => Promise<Value>): Promise<Value> {
  return lanes.within(() => {
    const making = make();
    underWay.add(making);
    // The caller handles a failure. This code only needs to know that `make` has finished.
    const settle = (): unknown => underWay.delete(making);
    making.then(settle, settle);
    return making;
  });
}

/**
 * Waits until no spawn is in progress, but at most `settleMsMax`. Call this before checking whether
 * a child's output pipe is still open. Until its exec, a new process holds copies of all the
 * daemon's open files, so it can keep the pipe of an exited child open.
 */
export async function spawnsSettled(): Promise<void> {
  if (underWay.size === 0) return;
  await Deadline.in(settleMsMax).race(Promise.allSettled(underWay));
}
