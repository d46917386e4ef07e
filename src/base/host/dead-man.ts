/**
 * Resets the machine if a call does not return, such as the start of a program from a disk that
 * hangs.
 */

import {system} from '../os/system.ts';

/** Runs `work`, and resets the machine if that takes longer than `ms`. */
export type DeadMan = <Value>(ms: number, work: () => Value) => Value;

/** Without such timers, the result only runs the work. `ha check` warns of that. */
export async function openDeadMan(): Promise<DeadMan> {
  const set = await system.machine.reset.openTimer().catch(() => null);
  return (ms, work) => {
    if (set === null || ms === Infinity) return work();
    set(Math.ceil(ms));
    try {
      return work();
    } finally {
      set(0);
    }
  };
}
