/** How long a daemon may stand still before systemd replaces it (docs/operations.md). */

import {leasesOf} from './inequalities.ts';
import {leaseEnds, promiseEndsMs, type LeaseEnds} from './lease-ends.ts';
import type {ClusterConfig} from '../types.ts';

/**
 * The time from the end of systemd's timeout until the next daemon has renewed the lease, ms: the
 * 250 ms by which systemd's timers may be late, `RestartSec`, and the start of the daemon.
 */
const replaceMs = 2_000;

/**
 * The timeout is at least this many tolerated stalls. A stall that begins just before a feed has
 * three quarters of the timeout, which is then more than twice what the timing rules tolerate.
 */
const stallsMin = 3;

/** A timeout that saves no service is at least this long, ms: a busy machine stalls for seconds. */
const patienceMsMin = 5_000;

export interface HangTime {
  readonly timeoutMs: number;
  /** True if the next daemon comes in time to keep the services running. */
  readonly keepsServices: boolean;
}

/**
 * If the lease is long enough, the daemon is replaced as late as still saves the services. If not,
 * an early kill could only cost services that a short stall would have left alone. The daemon is
 * then replaced when the lease has ended. `unitMs` is `WatchdogSec` of the unit, which is exceeded
 * only for the sake of a tolerated stall.
 */
export function hangTime(config: ClusterConfig, unitMs = Infinity): HangTime {
  const leastMs = stallsMin * config.timing.stallMs;
  const {beginMs, endMs} = firstEnds(config);
  const inTimeMs = Math.floor(beginMs[0] - replaceMs);
  const keepsServices = inTimeMs >= Math.max(leastMs, replaceMs);
  const wantedMs = keepsServices ? inTimeMs : Math.max(endMs[1], patienceMsMin);
  return {timeoutMs: Math.max(leastMs, Math.min(unitMs, wantedMs)), keepsServices};
}

type Ends = Pick<LeaseEnds, 'beginMs' | 'endMs'>;

/**
 * When a node without a daemon begins to lose services. Without a lease that is when the other
 * nodes find it silent, and take its addresses over or fence it.
 */
function firstEnds(config: ClusterConfig): Ends {
  const never = [Infinity, Infinity] as const;
  const none = {beginMs: never, endMs: never};
  if (config.nodes.length < 2) return none;
  const silence = promiseEndsMs(config);
  if (leasesOf(config).length === 0) return {beginMs: silence, endMs: silence};
  return config.services
    .map((service): Ends => leaseEnds(config, service))
    .reduce((first, one) => (one.beginMs[0] < first.beginMs[0] ? one : first), none);
}
