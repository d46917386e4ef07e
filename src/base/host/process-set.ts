/**
 * Finds and kills the processes of a resource. The guard uses this at its deadline, so everything
 * is synchronous and touches only the process table and the cgroup file system.
 */

import {existsSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import type {ProcessSet} from '../common/kill-target.ts';
import {meansGone, type ListedProcess, type ProcessFacts} from '../os/parts/processes.ts';
import {system} from '../os/system.ts';
import {isToldToFreeze, thawTree} from './freezer.ts';
import {isSame, selectMarked, type MarkedSet} from './process-facts.ts';

const {atOnce} = system.processes;

/** How often one call looks for processes that were forked while it killed their parents. */
const roundsMax = 8;

/** Whom `killAll` has hit. Such a process may lose its marks or its parent before it has ended. */
const killed = new WeakMap<ProcessSet, Map<number, ProcessFacts>>();

/**
 * The processes that can still run code, or wait for a device. 0 stands for a process of another
 * pid namespace. Throws if they can not be listed.
 */
export function membersOf(set: ProcessSet): readonly number[] {
  if (!('group' in set))
    return markedIn(set, true)
      .filter((one) => atOnce.isAlive(one))
      .map(pidOf);
  const listed = pidsInGroup(set.group).filter((pid) => {
    const one = pid === 0 ? null : atOnce.factsOf(pid);
    // If the system hides a process, the group still lists it.
    return one === null ? pid === 0 || send(pid, 0) : atOnce.isAlive(one);
  });
  // A cgroup no longer lists a process that has begun to exit.
  const stuck = [...(killed.get(set)?.values() ?? [])].filter((was) => {
    const now = atOnce.factsOf(was.pid);
    return now !== null && isSame(now, was) && atOnce.isAlive(now);
  });
  return [...new Set([...listed, ...stuck.map(pidOf)])];
}

/**
 * Sends SIGKILL to all processes, and does not wait. Call it again while there are members. Throws
 * if they can not be listed. A frozen group is thawed afterwards: with cgroup v1 its processes die
 * only then, and the next program in it would never run.
 */
export function killAll(set: ProcessSet): void {
  signalAll(set);
  if ('group' in set && isToldToFreeze(set.group)) thawTree(set.group);
}

function signalAll(set: ProcessSet): void {
  const hit = new Set<number>();
  const all = killed.get(set) ?? new Map<number, ProcessFacts>();
  killed.set(set, all);
  const kill = (found: readonly ProcessFacts[]): boolean => {
    const fresh = found.filter(({pid}) => !hit.has(pid));
    for (const one of fresh) {
      hit.add(one.pid);
      all.set(one.pid, one);
      send(one.pid, 'SIGKILL');
    }
    return fresh.length > 0;
  };
  for (let round = 0; round < roundsMax; round += 1) {
    if ('group' in set) {
      const pids = pidsInGroup(set.group).filter((pid) => pid > 1 && pid !== process.pid);
      const found = pids.flatMap((pid) => atOnce.factsOf(pid) ?? []);
      const isComplete = killGroup(set.group);
      if (!kill(found) || isComplete) return;
    } else if (!kill(markedIn(set, false)) && !kill(markedIn(set, true))) return;
  }
}

/**
 * Kills a cgroup and those below it in one step, which no fork can escape. Returns false before
 * Linux 5.14 and with cgroup v1, which have no such step.
 */
export function killGroup(group: string): boolean {
  try {
    writeFileSync(`${group}/cgroup.kill`, '1', {flag: 'r+'});
    return true;
  } catch {
    return false;
  }
}

/** The pids that a cgroup and those below it list. Throws if that can not be read. */
export function pidsInGroup(group: string): readonly number[] {
  if (existsSync(group)) return pidsBelow(group);
  // A group that was removed is empty. But nothing is known if its file system is not there.
  let above = dirname(group);
  while (!existsSync(above)) above = dirname(above);
  if (existsSync(`${above}/cgroup.procs`)) return [];
  throw new Error(`${group}: no cgroup file system is mounted there`);
}

function pidsBelow(group: string): readonly number[] {
  try {
    const own = readFileSync(`${group}/cgroup.procs`, 'latin1').split('\n').filter(Boolean);
    const below = readdirSync(group, {withFileTypes: true}).filter((one) => one.isDirectory());
    return [...own.map(Number), ...below.flatMap(({name}) => pidsBelow(`${group}/${name}`))];
  } catch (error) {
    // The processes of a threaded group are listed by the group above it.
    if ((error as NodeJS.ErrnoException).code === 'ENOTSUP') return [];
    const isRemoved = (error as NodeJS.ErrnoException).code === 'ENODEV' || !existsSync(group);
    if (meansGone(error) && isRemoved) return [];
    throw error;
  }
}

/**
 * Reading the environment of a process in uninterruptible sleep may block. So it is read only with
 * `isThorough`, and only if nothing else tells whether the process belongs to the set.
 */
function markedIn(set: MarkedSet, isThorough: boolean): readonly ListedProcess[] {
  const known = [...(killed.get(set)?.values() ?? [])];
  const table = atOnce.list();
  const found = selectMarked(table, set, known);
  const isOpen = (one: ListedProcess): boolean =>
    one.state === 'D' && one.started >= (set.leader?.started ?? 0) && !found.includes(one);
  if (!isThorough || !table.some(isOpen)) return found;
  const full = table.map((one) =>
    isOpen(one) ? {...one, variables: atOnce.variablesOf(one)} : one,
  );
  return selectMarked(full, set, known);
}

function pidOf({pid}: ProcessFacts): number {
  return pid;
}

/** Sends a signal to one process. Returns false if there is no such process. */
export function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch (error) {
    return !meansGone(error);
  }
}
