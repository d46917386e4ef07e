/** Timeouts for calls that may hang in the kernel. */

import {oneAtATime} from './inspection-lanes.ts';

/**
 * Calls `ask` and returns its result, or `late` after `deadlineMs`. If an earlier call with the
 * same `name` is still running, waits for its result instead of calling `ask` again. Rejects if
 * `ask` does.
 */
export function inTime<Value, Late>(
  what: {readonly name: string; readonly deadlineMs: number; readonly late: Late},
  ask: () => Promise<Value>,
): Promise<Value | Late> {
  return orLate(what, oneAtATime(what.name, ask));
}

/**
 * Waits for `work` and returns its result. If `work` has not finished after `deadlineMs`, returns
 * the value `late` instead. The work is not cancelled and may still be running, so the caller must
 * not start the same work again.
 */
export async function orLate<Value, Late>(
  what: {readonly deadlineMs: number; readonly late: Late},
  work: Promise<Value>,
): Promise<Value | Late> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<Late>((resolve) => {
    timer = setTimeout(resolve, what.deadlineMs, what.late);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
