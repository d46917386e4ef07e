/** Polls until a check succeeds, for example until a newly started container responds. */

import {setTimeout as sleep} from 'node:timers/promises';
import {formatDuration, type ActContext} from '../kit.ts';

/** The first and the longest pause between two attempts, ms. */
const pauseMsMin = 50;
const pauseMsMax = 1_000;

/** Why an attempt failed. `isFinal` is true if a retry can not succeed. */
export interface Unanswered {
  readonly fault: string;
  readonly isFinal: boolean;
}

/**
 * Retries `ask` until it reports success by returning null. Returns null on success, and an error
 * message after a timeout, a cancellation or a permanent failure.
 */
export async function untilAnswered(
  {deadline, signal}: ActContext,
  ask: () => Promise<Unanswered | null>,
): Promise<string | null> {
  let pauseMs = pauseMsMin;
  for (;;) {
    const said = await ask();
    if (said === null) return null;
    if (said.isFinal) return `${said.fault}: the container has stopped`;
    if (signal.aborted) return `${said.fault}; the wait was cancelled`;
    const {leftMs, limitMs} = deadline;
    if (leftMs <= 0) return `${said.fault}; gave up after ${formatDuration(limitMs)}`;
    await sleep(Math.min(pauseMs, leftMs));
    pauseMs = Math.min(pauseMsMax, pauseMs * 2);
  }
}
