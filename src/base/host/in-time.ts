/** Timeouts for calls that may hang in the kernel. */

import {oneAtATime} from './inspection-lanes.ts';
import {Deadline} from '../os/deadline.ts';

/**
 * Calls `ask` and returns its result, or `late` after `deadlineMs`. If an earlier call with the
 * same `name` is still running, waits for its result instead of calling `ask` again. Rejects if
 * `ask` does.
 */
export function inTime<Value, Late>(
  what: {readonly name: string; readonly deadlineMs: number; readonly late: Late},
  ask: () => Promise<Value>,
): Promise<Value | Late> {
  return Deadline.in(what.deadlineMs).race(oneAtATime(what.name, ask), what.late);
}
