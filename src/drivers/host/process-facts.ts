/**
 * What the system says about a process (proc(5), ps(1)), and which processes belong to a program
 * that has no cgroup. The guard (process-set.ts) and the daemon (find-processes.ts) read the same
 * facts, each in its own way.
 */

import {readlinkSync} from 'node:fs';
import type {Leader, ProcessSet} from '../../kernel/grip.ts';

/** A later process may get the same pid, but not the same start time (ticks since boot). */
export type ProcessId = Pick<Leader, 'pid' | 'started'>;

export interface ProcessFacts extends ProcessId {
  /** The file name of the program, cut after 15 bytes. */
  readonly name: string;
  /** The state letter of the first thread: R, S, D, Z, T ... */
  readonly state: string;
  readonly parent: number;
  readonly session: number;
  readonly flags: number;
  readonly threads: number;
  /** Its own CPU time, and that of the children that it has waited for. */
  readonly cpuMs: number;
}

export interface ListedProcess extends ProcessFacts {
  /** Its environment, as `NAME=VALUE`. Empty if that was not read. */
  readonly variables: readonly string[];
}

export type MarkedSet = Exclude<ProcessSet, {readonly group: string}>;

/** PF_EXITING and PF_KTHREAD of linux/sched.h. */
const exitingFlag = 0x4;
const kernelFlag = 0x200000;
/** USER_HZ is 100 on all architectures that Node.js runs on. */
const tickMs = 10;

/** Parses /proc/PID/stat. */
export function parseStat(text: string): ProcessFacts {
  // The name is in parentheses, and may contain parentheses and spaces itself.
  const nameEnd = text.lastIndexOf(')');
  const fields = text.slice(nameEnd + 2).split(' ');
  const field = (number: number): number => Number(fields[number - 3]);
  return {
    pid: Number.parseInt(text, 10),
    name: text.slice(text.indexOf('(') + 1, nameEnd),
    state: fields[0] ?? '',
    parent: field(4),
    session: field(6),
    flags: field(9),
    cpuMs: (field(14) + field(15) + field(16) + field(17)) * tickMs,
    threads: field(20),
    started: field(22),
  };
}

/** For a system without /proc. It prints the environment before the command. */
export const psCommand = [
  '/bin/ps',
  '-axeww',
  ...['pid=', 'ppid=', 'sid=', 'stat=', 'command='].flatMap((column) => ['-o', column]),
] as const;

/** Parses the output of `psCommand`. It has no start times, and no values with blanks. */
export function parsePsTable(text: string): readonly ListedProcess[] {
  return text.split('\n').flatMap((line) => {
    const [pid = '', parent, session, state = '', ...variables] = line.trim().split(/ +/);
    if (!/^\d+$/.test(pid)) return [];
    const ids = {pid: Number(pid), parent: Number(parent), session: Number(session)};
    const unsaid = {name: '', started: 0, flags: 0, threads: 1, cpuMs: 0};
    return [{...ids, ...unsaid, state: state.charAt(0), variables}];
  });
}

/** True for the errors with which /proc and a cgroup say that something has ended meanwhile. */
export function meansGone(error: unknown): boolean {
  return ['ENOENT', 'ESRCH', 'ENODEV'].includes((error as NodeJS.ErrnoException).code ?? '');
}

export function isZombie({state}: ProcessFacts): boolean {
  return state === 'Z' || state === 'X';
}

/** False if only a zombie is left. With more threads, only the first has ended. */
export function exists(one: ProcessFacts): boolean {
  return !isZombie(one) || one.threads > 1;
}

/** True if the thread will run no more code, and does not wait for a device on its way out. */
export function isLeaving(thread: ProcessFacts): boolean {
  return isZombie(thread) || ((thread.flags & exitingFlag) !== 0 && thread.state !== 'D');
}

export function hasEnvironment(one: ProcessFacts): boolean {
  return (one.flags & kernelFlag) === 0 && !isZombie(one);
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
  known: readonly ProcessId[],
): readonly ListedProcess[] {
  const others = table.filter((one) => one.pid > 1 && one.pid !== process.pid && exists(one));
  const inSession = sessionOf(others, leader);
  const startedOf = new Map(known.map(({pid, started}) => [pid, started]));
  const isOwn = (one: ListedProcess): boolean =>
    (marks.length > 0 && marks.every((mark) => one.variables.includes(mark))) ||
    (one.started > 0 && startedOf.get(one.pid) === one.started) ||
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
    (now !== undefined || exeOf(pid) === leader.exe);
}

export function exeOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/exe`);
  } catch {
    return ''; // The process has ended, or belongs to another user.
  }
}
