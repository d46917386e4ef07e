/**
 * Decides when a failed start is retried on this node. The first retries, up to `start_retries`,
 * can be immediate. After that, the pause doubles with each retry, and the number of retries has no
 * limit. So the service is soon up again after a temporary fault, and a permanent fault causes only
 * a few retries per hour.
 *
 * In `Failures`, `nextMs` is the time of the next retry, or null if an operator must act.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {RetryDelays} from '../../config/types.ts';
import {isUntilCleared, type Pace} from '../../config/service/repair-policy.ts';
import type {Failures} from '../../state/retries.ts';

/** The facts about one failure that determine when the start is retried. */
export interface Failure {
  readonly nowMs: number;
  /**
   * When the failed start began. For a service that failed while running: when the failure was
   * detected.
   */
  readonly sinceMs: number;
  /** True if this node may retry the start at once, instead of letting another node try first. */
  readonly mayStay: boolean;
}

/**
 * A failed start is retried at once on this node only if it took at most this long, in ms. After a
 * slower failure, this node pauses, so that another node can try first.
 */
const quickMs = 60_000;
const none: Failures = {count: 0, pauses: 0, nextMs: null};

/** Counts a failed start, and returns the new retry schedule. */
export function afterFailure(
  known: Failures | null,
  {nowMs, sinceMs, mayStay}: Failure,
  pace: Pace,
): Failures {
  const {count, pauses} = known === null || isForgotten(known, sinceMs, pace) ? none : known;
  const failed = count + 1;
  const startRetries = pace.retry.startRetries === 'never' ? 0 : pace.retry.startRetries;
  if (mayStay && failed <= startRetries && nowMs - sinceMs <= quickMs) {
    return {count: failed, pauses, nextMs: nowMs};
  }
  return {count: failed, pauses: pauses + 1, nextMs: nextAfter(pauses, nowMs, pace)};
}

/**
 * Restores the retry schedule after a restart of the daemon, for a service whose start had failed.
 * The pause that was running starts over. A service that was waiting for an operator keeps waiting.
 */
export function afterRestart(known: Failures | null, nowMs: number, pace: Pace): Failures {
  if (known?.nextMs === null) return known;
  // If the number of failures was not saved, assume one failure.
  const {count, pauses} = known ?? {count: 1, pauses: 1};
  return {count, pauses, nextMs: nextAfter(Math.max(0, pauses - 1), nowMs, pace)};
}

/** Returns the time of the next retry, or null if the configuration allows no automatic retry. */
function nextAfter(pauses: number, nowMs: number, pace: Pace): number | null {
  return isUntilCleared(pace) ? null : nowMs + pauseAfter(pauses, pace.retry);
}

/** Returns the pause before the next attempt, in ms. `pauses` is the number of earlier pauses. */
export function pauseAfter(pauses: number, {retryDelayMs, retryDelayMaxMs}: RetryDelays): number {
  return backoff(retryDelayMs, pauses, retryDelayMaxMs);
}

/**
 * True if the earlier failures are so old that the new one, at `sinceMs`, counts as a first
 * failure. They are forgotten once the maximum retry delay has passed since `nextMs`, the time at
 * which the last retry was due.
 */
function isForgotten({nextMs}: Failures, sinceMs: number, {retry}: Pace): boolean {
  return nextMs !== null && sinceMs - nextMs >= retry.retryDelayMaxMs;
}
