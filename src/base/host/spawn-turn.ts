/**
 * Allows only one spawn per turn of the event loop. Each spawn blocks the event loop for
 * milliseconds, and this limit lets heartbeats go out between spawns even if a thousand services
 * start at once.
 */

let last: Promise<void> = Promise.resolve();

/**
 * Waits for a turn of the event loop in which no other caller spawns a process. Callers are served
 * first come, first served.
 */
export function spawnTurn(): Promise<void> {
  last = last.then(nextTurn);
  return last;
}

/** Waits until the event loop has polled once for incoming data and for exited children. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
