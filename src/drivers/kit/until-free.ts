/**
 * Retries a failed action. A device may stay busy for a moment after the program that used it has
 * exited.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {DriverContext} from '../../failover/types.ts';
import type {Untimed} from './outcome.ts';

const tries = 3;
const pauseMs = 1_000;

/**
 * Calls `once`, and retries if the outcome is `failed` and `isBusy` accepts its detail. An
 * uncertain outcome is not retried. Returns the outcome of the last attempt.
 */
export async function untilFree(
  {signal}: Pick<DriverContext, 'signal'>,
  once: () => Promise<Untimed>,
  isBusy: (detail: string) => boolean = () => true,
): Promise<Untimed> {
  let outcome = await once();
  for (let count = 1; count < tries && outcome.kind === 'failed'; count += 1) {
    if (!isBusy(outcome.detail)) break;
    await sleep(pauseMs);
    if (signal.aborted) return outcome;
    outcome = await once();
  }
  return outcome;
}
