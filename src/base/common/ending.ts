/**
 * How long it may take to kill a child process that does not exit by itself. A caller that waits
 * for an action's result must add this time to the action's timeout.
 */

/** The shortest and the longest time between SIGTERM and SIGKILL, ms. */
const graceMsMin = 200;
const graceMsMax = 5_000;

/**
 * How long to wait after SIGKILL, ms. A child that still exists then is stuck in the kernel. It is
 * reported, and the daemon stops waiting for it.
 */
export const unkillableMs = 1_000;

/** The time between SIGTERM and SIGKILL for what a resource that is down has left behind, ms. */
export const leftoverGraceMs = 10_000;

/**
 * The time between SIGTERM and SIGKILL: a quarter of the action's timeout, limited to the range
 * from 200 ms to 5 s.
 */
export function killGraceMs(deadlineMs: number): number {
  return Math.round(Math.min(graceMsMax, Math.max(graceMsMin, deadlineMs / 4)));
}

/**
 * The longest time that an action can take to return a result, ms. It is the sum of the action's
 * timeout, the grace period between SIGTERM and SIGKILL, and the wait after SIGKILL.
 */
export function actionMsMax(deadlineMs: number): number {
  return deadlineMs + killGraceMs(deadlineMs) + unkillableMs;
}

/** A slow check of a program holds up the checks of other resources for at most this long, ms. */
export const roundWaitMs = 1_000;

/** The second check on a busy machine gets this many times `check_timeout`. */
export const busyFactor = 2;

/** After its deadline the guard gives killed processes this long to end, ms. */
export const checkMs = 400;
/** The guard waits this long for the disk to take the note of a reset, ms. */
export const noteMs = 100;
/** If the guard has not acted this long after a deadline, the daemon takes its last steps, ms. */
export const backupMs = 200;
/** A reset comes this long before another node may start, because timers and clocks differ, ms. */
const spareMs = 50;
/** This long after a deadline the service has ended or the node is reset, ms. */
export const lastStepsMs = backupMs + checkMs + noteMs + spareMs;
