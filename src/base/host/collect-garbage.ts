/**
 * For a helper process that may be kept at work for days, by an open page for example. V8 alone
 * lets the garbage of a slow trickle of jobs pile up for hours, to several times the data in use.
 */

/** The process needs this option of Node.js. */
export const collectingFlag = '--expose-gc';

const garbageBytesMax = 2 * 1_024 * 1_024;
let keptBytes = 0;

/** Call it when no job is open: the process stands still for a moment. */
export function collectGarbage(): void {
  if (process.memoryUsage().heapUsed < keptBytes + garbageBytesMax) return;
  // This kind also gives the pages back to the system.
  globalThis.gc?.({type: 'major', execution: 'sync', flavor: 'last-resort'});
  keptBytes = process.memoryUsage().heapUsed;
}
