/**
 * Default times for services: time limits of actions, the monitor interval, and restarts. Each one
 * can be changed with its own key.
 */

/**
 * The default time limit of a start or stop, ms. A database may need a long time to recover, and a
 * shorter limit would abort the recovery. The status shows the limit while a script runs.
 */
export const actionMsDefault = 300_000;
/**
 * How many ms a resource gets by default to come up after a successful start command, or to go down
 * after its stop command. If it takes longer, the action has failed. This is needed because many
 * start scripts exit before their program listens, and some programs linger after a stop.
 */
export const settleMsDefault = 60_000;
/**
 * The default time limit of a check, ms. It is not longer than the default monitor interval, so a
 * check has ended when the next one is due.
 */
export const probeMsDefault = 10_000;
export const monitorMsDefault = 10_000;
/** The default number of local restarts of a failed resource before the service moves. */
export const restartsDefault = 1;
/**
 * The default time after which a resource's restart counter is reset, ms. 0 means no time limit:
 * the counter is only reset at the next start of the service.
 */
export const failureMemoryMsDefault = 0;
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
}
