/** Computes the number of a daemon start (incarnation). */

import {assert} from '../kernel/assert.ts';

/** The largest step by which the incarnation grows if the clock is behind. */
const stepMax = 1_000_003;

/**
 * Returns the next incarnation: the current time in seconds, but at least `stored` + 1. With a
 * correct clock, it therefore grows even if the saved number was lost. If the clock is behind
 * `stored`, the state directory may have been restored from a backup, and `stored` + 1 may have
 * been used already. So a pseudo-random step is added, taken from the clock's milliseconds.
 */
export function nextIncarnation(stored: number, wallMs: number): number {
  const date = Math.floor(wallMs / 1_000);
  const step = date < stored ? 1 + (Math.floor(wallMs) % stepMax) : 1;
  const next = Math.max(stored + step, date);
  assert(next < 2 ** 48, `incarnation ${next} does not fit into a heartbeat`);
  return next;
}
