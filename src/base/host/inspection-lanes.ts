/**
 * Keeps a hung mount, such as that of a dead NFS server, from blocking other services and the
 * journal. Node.js runs file system calls in a small thread pool, and each call to a hung mount
 * blocks one of these threads indefinitely. So at most two checks of programs or mounts run at a
 * time. A check that hangs no longer counts towards these two, so that the next one can start. But
 * all checks together, hung or not, never occupy more than half of the threads.
 */

import {Places} from '../common/places.ts';

const lanesCount = 2;
/** A check counts as hung after this many ms. Another check may then start in its place. */
const hungMs = 1_000;
/**
 * The size of the Node.js thread pool, which runs file system calls. bin/ha and the systemd units
 * set UV_THREADPOOL_SIZE. Its default is 4.
 */
const threadsCount = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4);
const lostMax = Math.max(0, Math.floor(threadsCount / 2) - lanesCount);

const lanes = new Places(lanesCount);
let lostCount = 0;
const underWay = new Map<string, Promise<unknown>>();

/**
 * Runs the check `look` as soon as a slot is free. If a check with the same key is already waiting
 * or running, `look` is not called, and the result of that earlier check is returned.
 */
export async function oneAtATime<Value>(key: string, look: () => Promise<Value>): Promise<Value> {
  const shared = underWay.get(key) as Promise<Value> | undefined;
  if (shared !== undefined) return shared;
  const own = lanes.within(() => watched(look)).finally(() => underWay.delete(key));
  underWay.set(key, own);
  return own;
}

async function watched<Value>(look: () => Promise<Value>): Promise<Value> {
  let isLost = false;
  const timer = setTimeout(() => {
    isLost = true;
    noteLost(1);
  }, hungMs);
  // This timer must not prevent the process from ending.
  timer.unref();
  try {
    return await look();
  } finally {
    clearTimeout(timer);
    if (isLost) noteLost(-1);
  }
}

function noteLost(change: 1 | -1): void {
  lostCount += change;
  lanes.resize(lanesCount + Math.min(lostCount, lostMax));
}
