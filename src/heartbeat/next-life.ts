/** Computes the incarnation, a number that grows with each start of the daemon. */

import {assert} from '../kernel/assert.ts';

/**
 * If the clock is behind, `nextIncarnation` raises the previous incarnation by a pseudo-random
 * step. This is the largest such step.
 */
const stepMax = 1_000_003;

/**
 * Returns the incarnation for a new daemon. `stored` is that of the previous daemon.
 *
 * Normally the result is the current time in seconds, but at least `stored` + 1. So with a correct
 * clock, the incarnation grows even if the saved number was lost.
 *
 * If the clock is behind `stored`, the time does not help. The state directory may have been
 * restored from a backup, so that `stored` + 1 was already used. To make a collision unlikely, a
 * pseudo-random number is added to `stored`, derived from the clock's milliseconds.
 */
export function nextIncarnation(stored: number, wallMs: number): number {
  const date = Math.floor(wallMs / 1_000);
  const step = date < stored ? 1 + (Math.floor(wallMs) % stepMax) : 1;
  const next = Math.max(stored + step, date);
  assert(next < 2 ** 48, `incarnation ${next} is too large to be sent in a heartbeat`);
  return next;
}
