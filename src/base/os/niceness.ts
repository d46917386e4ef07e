/** Priorities as every system has them (setpriority(2)). */

import {getPriority, setPriority} from 'node:os';

/** With this niceness a process gets about as much of a core as 28 ordinary ones (sched(7)). */
export const urgentNice = -15;

/** What `asOrdinary` switches off and on. */
const privileges: {off(): void; on(): void}[] = [];

/** The programs that this process starts inherit its priority, unless it prevents that. */
export function hurryProcess(pid: number): void {
  quietly(() => getPriority(pid) === 0 && setPriority(pid, urgentNice));
}

/** Afterwards this process must start programs only through `asOrdinary`. */
export function takeTopPriority(): void {
  quietly(() => {
    const before = Math.max(0, getPriority());
    grant({on: () => setPriority(-20), off: () => setPriority(before)});
  });
}

/** Starts a program so that it inherits nothing of `hardenGuard`. */
export function asOrdinary<Child>(start: () => Child): Child {
  for (const one of privileges) quietly(() => one.off());
  try {
    return start();
  } finally {
    for (const one of privileges) quietly(() => one.on());
  }
}

export function grant(privilege: (typeof privileges)[number]): void {
  privilege.on();
  privileges.push(privilege);
}

export function quietly(work: () => unknown): void {
  try {
    work();
  } catch {
    // The system refuses it, for example without root or in a container.
  }
}
