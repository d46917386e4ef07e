/**
 * Finds the processes of a resource for the daemon. Unlike the guard (process-set.ts) it never
 * blocks, and it counts a process until that has released its files and ports.
 */

import type {Leader, ProcessSet, ProcessId} from '../common/kill-target.ts';
import {err, ok, type Result} from '../common/result.ts';
import {readEach} from '../os/read-each.ts';
import type {ListedProcess, ProcessFacts} from '../os/parts/processes.ts';
import {system} from '../os/system.ts';
import {exists, isSame, selectMarked} from './process-facts.ts';
import {pidsInGroup, send} from './process-set.ts';

const {processes: machine} = system;

export type Found = Result<readonly ProcessFacts[], string>;

/** Stands for a member of a cgroup that is not listed, as one of another pid namespace. */
const unseen = {
  name: '?',
  state: '?',
  parent: 0,
  group: 0,
  session: 0,
  flags: 0,
  threads: 1,
} as const;

/**
 * Returns the processes of the sets, and those of `known` that still exist, or an error message
 * that says why they are unknown.
 */
export async function findProcesses(
  sets: readonly ProcessSet[],
  known: readonly ProcessFacts[] = [],
): Promise<Found> {
  try {
    const found = new Map<number, ProcessFacts>();
    for (const set of sets) {
      const some =
        'group' in set ? await inGroup(set.group) : selectMarked(await table(), set, known);
      for (const one of some) found.set(one.pid, one);
    }
    for (const was of known.filter(({pid, started}) => started > 0 && !found.has(pid))) {
      const now = await factsOf(was.pid);
      if (now !== null && isSame(now, was)) found.set(now.pid, now);
    }
    return ok([...found.values()].toSorted((left, right) => left.pid - right.pid));
  } catch (error) {
    return err(`the processes cannot be listed: ${(error as Error).message}`);
  }
}

function inGroup(group: string): Promise<readonly ProcessFacts[]> {
  return readEach(pidsInGroup(group), async (pid) => {
    const one = pid === 0 ? null : await machine.factsOf(pid);
    if (one !== null) return exists(one) ? one : null;
    return pid === 0 || send(pid, 0) ? {...unseen, pid, started: 0, cpuMs: 0} : null;
  });
}

let lastTable: Promise<unknown> = Promise.resolve();
let nextTable: Promise<readonly ListedProcess[]> | null = null;

/** All processes. Those who ask while the table is being read share the next reading. */
function table(): Promise<readonly ListedProcess[]> {
  if (nextTable === null) {
    nextTable = lastTable.then(() => {
      nextTable = null;
      return machine.list('ready');
    });
    lastTable = nextTable.then(
      () => undefined,
      () => undefined,
    );
  }
  return nextTable;
}

/** Null if the process has ended. */
async function factsOf(pid: number): Promise<ProcessFacts | null> {
  const one = await machine.factsOf(pid);
  return one !== null && exists(one) ? one : null;
}

/** Those of the pids that exist. Neither init nor the daemon belongs to a resource. */
export function processesWith(pids: readonly number[]): Promise<readonly ProcessFacts[]> {
  return readEach(
    pids.filter((pid) => pid > 1 && pid !== process.pid),
    factsOf,
  );
}

/** The record of a process that was started as the leader of a session. Null if it has ended. */
export async function leaderOf(pid: number): Promise<Leader | null> {
  const one = await factsOf(pid);
  // Without a start time, a record could name a later process.
  if (one === null || one.started === 0) return null;
  return {pid, started: one.started, exe: machine.exeOf(pid)};
}

/** The process and the children of its first thread. Empty if it has ended. */
export async function familyOf(pid: number): Promise<readonly number[]> {
  if ((await factsOf(pid)) === null) return [];
  return [pid, ...(await machine.childrenOf(pid))];
}

/** The processes whose parent is not in the list. */
export function firstOf(processes: readonly ProcessFacts[]): readonly ProcessFacts[] {
  const pids = new Set(processes.map(({pid}) => pid));
  return processes.filter(({parent}) => !pids.has(parent));
}

/** Sends a signal to a process, unless its pid now belongs to another one. */
export async function signalOwn(one: ProcessId, signal: NodeJS.Signals): Promise<void> {
  if (one.pid <= 1 || one.pid === process.pid) return;
  // Without a start time, the process has only just been listed.
  if (one.started === 0 || (await factsOf(one.pid))?.started === one.started) send(one.pid, signal);
}
