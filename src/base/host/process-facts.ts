/**
 * Which processes belong to a program that has no cgroup. The guard (process-set.ts) and the daemon
 * (find-processes.ts) follow the same rule.
 */

import type {Leader, ProcessId, ProcessSet} from '../common/kill-target.ts';
import {isZombie, type ListedProcess, type ProcessFacts} from '../os/parts/processes.ts';
import {system} from '../os/system.ts';

export type MarkedSet = Exclude<ProcessSet, {readonly group: string}>;

/** False if only a zombie is left. With more threads, only the first has ended. */
export function exists(one: ProcessFacts): boolean {
  return !isZombie(one) || one.threads > 1;
}

export function isSame(one: ProcessId, other: ProcessId): boolean {
  return one.pid === other.pid && one.started === other.started;
}

/**
 * Selects the processes that have all marks, are in the leader's session, or were found before
 * (`known`), and their descendants. Process 1 and this process are never among them.
 */
export function selectMarked(
  table: readonly ListedProcess[],
  {marks, leader}: MarkedSet,
  known: readonly ProcessFacts[],
): readonly ListedProcess[] {
  const others = table.filter((one) => one.pid > 1 && one.pid !== process.pid && exists(one));
  const inSession = sessionOf(others, leader);
  const before = new Map(known.map((one) => [one.pid, one]));
  // Without a start time, the session tells a process from a later one with its pid.
  const isKnown = ({pid, started, session}: ProcessFacts): boolean =>
    before.get(pid)?.started === started && (started > 0 || before.get(pid)?.session === session);
  const isOwn = (one: ListedProcess): boolean =>
    (marks.length > 0 && marks.every((mark) => one.variables.includes(mark))) ||
    isKnown(one) ||
    inSession(one);
  const found = new Set(others.filter(isOwn));
  if (found.size === 0) return [];
  const children = Map.groupBy(others, ({parent}) => parent);
  for (const {pid} of found) for (const child of children.get(pid) ?? []) found.add(child);
  return [...found].toSorted((left, right) => left.pid - right.pid);
}

/**
 * Returns a function that tests whether a process belongs to the session of `leader`. This finds
 * programs that overwrite their environment, such as nginx. A session id is the leader's pid, and
 * pids are reused, so the test depends on who has that pid now:
 * - The leader itself: all processes in the session match.
 * - Another process: nothing matches. The kernel reuses a pid only after the session with that id
 *   is empty, so the leader's session is gone.
 * - No process: the session may be the leader's, or that of a later process that got the same pid
 *   and has exited too. So a process in the session matches only if it runs the same executable as
 *   the leader did.
 */
function sessionOf(
  table: readonly ProcessFacts[],
  leader: Leader | null,
): (one: ProcessFacts) => boolean {
  if (leader === null) return () => false;
  const now = table.find(({pid}) => pid === leader.pid);
  if (now !== undefined && !isSame(now, leader)) return () => false;
  return ({pid, session, started}) =>
    session === leader.pid &&
    started >= leader.started &&
    (now !== undefined || system.processes.exeOf(pid) === leader.exe);
}
