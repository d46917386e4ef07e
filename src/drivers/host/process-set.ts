/**
 * Finds and kills the processes of a resource. The guard uses this at its deadline, so everything
 * is synchronous and touches only /proc and the cgroup file system.
 */

import {readdirSync, readFileSync} from 'node:fs';
import type {ProcessSet} from '../../kernel/grip.ts';

/** The processes that can still run code. Throws if they can not be listed. */
export function membersOf(set: ProcessSet): readonly number[] {
  if ('group' in set)
    return read(`${set.group}/cgroup.procs`).split('\n').filter(Boolean).map(Number);
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.map(Number).filter((pid) => {
    const variables = read(`/proc/${pid}/environ`).split('\0');
    return set.marks.every((mark) => variables.includes(mark));
  });
}

/** Sends SIGKILL to all processes, and does not wait. Call it again while there are members. */
export function killAll(set: ProcessSet): void {
  for (const pid of membersOf(set)) {
    try {
      if (pid > 1) process.kill(pid, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
  }
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return ''; // The process or the group is gone.
  }
}
