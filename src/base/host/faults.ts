/**
 * Catches unexpected errors outside of the engine: in drivers, sockets, timers, files and
 * listeners. The caller gets a normal result and continues. The error is also reported to a
 * listener, which writes it to the log and counts it. Only the daemon has such a listener, the
 * command line tool does not.
 */

import {channel} from 'node:diagnostics_channel';
import {whyOf} from '../common/work.ts';

export interface Fault {
  /** What was running, in a few words. */
  readonly place: string;
  readonly error: unknown;
}

const faults = channel('understudy:fault');

export function onFault(listener: (fault: Fault) => void): () => void {
  const hear = (message: unknown): void => listener(message as Fault);
  faults.subscribe(hear);
  return () => faults.unsubscribe(hear);
}

export function tellFault(place: string, error: unknown): void {
  faults.publish({place, error} satisfies Fault);
}

/** Returns the result of `work`. If `work` throws, returns the result of `otherwise`. */
export function attempt<Value>(
  place: string,
  work: () => Value,
  otherwise: (why: string) => Value,
): Value {
  try {
    return work();
  } catch (error) {
    tellFault(place, error);
    return otherwise(whyOf(place, error));
  }
}

/** Does the same as `attempt`, for asynchronous work. Never rejects. */
export async function settled<Value>(
  place: string,
  work: () => Promise<Value>,
  otherwise: (why: string) => Value,
): Promise<Value> {
  try {
    return await work();
  } catch (error) {
    tellFault(place, error);
    return otherwise(whyOf(place, error));
  }
}

/** Runs `work` without waiting for its result. An error in `work` does not reach the caller. */
export function apart(place: string, work: () => unknown): void {
  try {
    const result = work();
    if (result instanceof Promise) result.catch((error: unknown) => tellFault(place, error));
  } catch (error) {
    tellFault(place, error);
  }
}
