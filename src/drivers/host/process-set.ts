/**
 * Finds and kills the processes of a resource. The guard uses this at its deadline, so everything
 * is synchronous and touches only /proc and the cgroup file system, or else runs ps(1).
 */

import {execFileSync} from 'node:child_process';
import {existsSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import type {ProcessSet} from '../../kernel/grip.ts';
import {
  hasEnvironment,
  isLeaving,
  isSame,
  meansGone,
  parsePsTable,
  parseStat,
  psCommand,
  selectMarked,
  type ListedProcess,
  type MarkedSet,
  type ProcessFacts,
} from './process-facts.ts';

/** How often one call looks for processes that were forked while it killed their parents. */
const roundsMax = 8;
export const psLimits = {timeout: 2_000, maxBuffer: 32 * 1_024 * 1_024} as const;

/** Whom `killAll` has hit. Such a process may lose its marks or its parent before it has ended. */
const killed = new WeakMap<ProcessSet, Map<number, ProcessFacts>>();

/**
 * The processes that can still run code, or wait for a device. 0 stands for a process of another
 * pid namespace. Throws if they can not be listed.
 */
export function membersOf(set: ProcessSet): readonly number[] {
  if (!('group' in set)) return markedIn(set, true).filter(isAlive).map(pidOf);
  const listed = pidsInGroup(set.group).filter((pid) => {
    const one = pid === 0 ? null : factsOf(pid);
    // If /proc hides a process, the group still lists it.
    return one === null ? pid === 0 || send(pid, 0) : isAlive(one);
  });
  // A cgroup no longer lists a process that has begun to exit.
  const stuck = [...(killed.get(set)?.values() ?? [])].filter((was) => {
    const now = factsOf(was.pid);
    return now !== null && isSame(now, was) && isAlive(now);
  });
  return [...new Set([...listed, ...stuck.map(pidOf)])];
}

/**
 * Sends SIGKILL to all processes, and does not wait. Call it again while there are members. Throws
 * if they can not be listed.
 */
export function killAll(set: ProcessSet): void {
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
      const found = pids.flatMap((pid) => factsOf(pid) ?? []);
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
  if (process.platform !== 'linux') {
    const [program, ...words] = psCommand;
    const text = execFileSync(program, words, {...psLimits, encoding: 'utf8'});
    return selectMarked(parsePsTable(text), set, known);
  }
  const pids = pidsAmong(readdirSync('/proc'));
  const table = pids
    .flatMap((pid) => factsOf(pid) ?? [])
    .map((one) => ({...one, variables: one.state === 'D' ? [] : variablesOf(one)}));
  const found = selectMarked(table, set, known);
  const isOpen = (one: ListedProcess): boolean =>
    one.state === 'D' && one.started >= (set.leader?.started ?? 0) && !found.includes(one);
  if (!isThorough || !table.some(isOpen)) return found;
  const full = table.map((one) => (isOpen(one) ? {...one, variables: variablesOf(one)} : one));
  return selectMarked(full, set, known);
}

/** The pids among the names in /proc. Throws if it shows no processes, or those of others. */
export function pidsAmong(names: readonly string[]): readonly number[] {
  const pids = names.filter((name) => /^\d+$/.test(name)).map(Number);
  if (pids.includes(process.pid)) return pids;
  throw new Error('/proc does not list our own process, so it can not be used to find others');
}

function variablesOf(one: ProcessFacts): readonly string[] {
  try {
    return hasEnvironment(one) ? readFileSync(`/proc/${one.pid}/environ`, 'utf8').split('\0') : [];
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return [];
    throw error;
  }
}

/** True for the errors with which /proc keeps the process of another user to itself. */
export function isForeign(error: unknown): boolean {
  return ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function factsOf(pid: number | string): ProcessFacts | null {
  try {
    return parseStat(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return null;
    throw error;
  }
}

function isAlive(one: ProcessFacts): boolean {
  if (!isLeaving(one)) return true;
  if (one.threads <= 1) return false;
  try {
    const threads = readdirSync(`/proc/${one.pid}/task`);
    return !threads.flatMap((id) => factsOf(`${one.pid}/task/${id}`) ?? []).every(isLeaving);
  } catch (error) {
    if (meansGone(error)) return false;
    throw error;
  }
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
