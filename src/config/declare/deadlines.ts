/** The time limits of a service, and those defaults that are also needed without its file. */

import type {CheckTimes} from '../section/repair-keys.ts';

/**
 * How many ms a resource gets by default to come up after a successful start command, or to go down
 * after its stop command. If it takes longer, the action has failed. This is needed because many
 * start scripts exit before their program listens, and some programs linger after a stop.
 */
export const settleMsDefault = 60_000;
/**
 * The defaults for retrying a failed start:
 * 1. This node retries at once, up to `startRetries` times.
 * 2. Then other nodes may try.
 * 3. This node retries after `retryDelayMs`. The delay doubles each time, up to `retryDelayMaxMs`.
 *
 * So the service recovers quickly from a temporary fault, and a permanent fault causes few retries.
 */
export const retryDefaults = {
  startRetries: 1,
  retryDelayMs: 10_000,
  retryDelayMaxMs: 300_000,
} as const;

/** The time limits of a service. They apply to a resource if its section sets no time limits. */
export interface Deadlines {
  readonly startMs: number;
  readonly stopMs: number;
  readonly probeMs: number;
  readonly settleMs: number;
  readonly written?: CheckTimes;
}

/** The default of `suspend_timeout`, ms. A switch has rebooted by then. */
export const suspendMsDefault = 300_000;

export function suspendTimeoutOf(suspendMs: number | null | undefined): {
  readonly suspendMs?: number;
} {
  return suspendMs == null ? {} : {suspendMs};
}
