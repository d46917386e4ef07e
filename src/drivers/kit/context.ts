/**
 * A caller gives a driver a number of ms. Inside the driver that number is a running `Deadline`, so
 * all commands of one action share it. The two contexts have different types: nobody can hand on
 * time that is already spent.
 */

import {Deadline} from '../../base/os/deadline.ts';
import type {DriverContext} from '../../failover/types.ts';

export type ActContext<Given extends DriverContext = DriverContext> = Omit<Given, 'deadlineMs'> & {
  readonly deadline: Deadline;
};

/** The deadline runs from now. */
export function begun<Given extends DriverContext>({
  deadlineMs,
  ...given
}: Given): ActContext<Given> {
  return {...given, deadline: Deadline.in(deadlineMs)};
}

/** For a call of another driver, which gets the time that is left. */
export function restOf({deadline, ...context}: ActContext): DriverContext {
  return {...context, deadlineMs: deadline.leftMs};
}

/** For a step that has its own limit: the time that is left, but at most `limitMs`. */
export function stepOf<Whole extends {readonly context: ActContext}>(
  whole: Whole,
  limitMs = Infinity,
): Whole {
  return {...whole, context: {...whole.context, deadline: whole.context.deadline.atMost(limitMs)}};
}
