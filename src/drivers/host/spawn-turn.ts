/**
 * Allows only one spawn per turn of the event loop. Each spawn blocks the event loop for
 * milliseconds, and this limit lets heartbeats go out between spawns even if a thousand services
 * start at once.
 */

let last: Promise<void> = Promise.resolve();

/**
 * Resolves in a turn in which no other caller creates a process. Callers take turns in the order of
 * their calls.
 */
export function spawnTurn(): Promise<void> {
  last = last.then(nextTurn);
  return last;
}

/**
 * Resolves after the event loop has checked once whether data has arrived and whether children have
 * ended.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
