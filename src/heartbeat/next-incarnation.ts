/** Computes the incarnation, a number that grows with each start of the daemon. */

import {assert} from '../base/common/assert.ts';

/**
 * The largest step by which `nextIncarnation` raises the previous incarnation if the clock is
 * behind. The actual step is pseudo-random.
 */
const stepMax = 1_000_003;

/**
 * Returns the incarnation for a new daemon. `stored` is the saved incarnation of the previous
 * daemon.
 *
 * Normally the result is the current time in seconds, but at least `stored` + 1. So with a correct
 * clock, the incarnation grows even if the saved number was lost.
 *
 * If the clock is behind `stored`, the result is `stored` plus a pseudo-random step, derived from
 * the clock's milliseconds. A step of 1 would not be enough: if the state directory was restored
 * from a backup, an earlier daemon could already have used `stored` + 1. The pseudo-random step
 * makes such a collision unlikely.
 */
export function nextIncarnation(stored: number, wallMs: number): number {
  const date = Math.floor(wallMs / 1_000);
  const step = date < stored ? 1 + (Math.floor(wallMs) % stepMax) : 1;
  const next = Math.max(stored + step, date);
  assert(next < 2 ** 48, `incarnation ${next} is too large to be sent in a heartbeat`);
  return next;
}
