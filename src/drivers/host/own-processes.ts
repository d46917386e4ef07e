/**
 * Finds the processes of a program that is not a child of this daemon, for example after a restart
 * of the daemon. A process is recognized in one of two ways (proc(5)):
 * - By marker variables in its environment.
 * - By being in the session of the program's recorded first process. This is needed for programs
 *   that overwrite their environment, such as nginx.
 */

import {readdir, readFile, readlink} from 'node:fs/promises';
import type {Leader} from '../../kernel/grip.ts';
import {err, ok, type Result} from '../../kernel/result.ts';

export interface OwnProcess {
  readonly pid: number;
  readonly parent: number;
  /**
   * Start time in ticks since boot. The pid alone does not identify a process, because a later
   * process may get the same one.
   */
  readonly started: number;
}

/** How the processes are recognized: by variables (`NAME=VALUE`), or by the session of `leader`. */
export interface Traits {
  readonly marks: readonly string[];
  readonly leader: Leader | null;
}

const noProc = "the program's processes can not be found, because /proc can not be read";
/** How many entries of /proc are read in parallel. */
const parallelMax = 8;

/** Returns the matching processes, or an error message that says why they are unknown. */
export async function ownProcesses(traits: Traits): Promise<Result<readonly OwnProcess[], string>> {
  let names: readonly string[];
  try {
    names = await readdir('/proc');
  } catch {
    return err(noProc);
  }
  const pids = names.filter((name) => /^\d+$/.test(name)).map(Number);
  if (!pids.includes(process.pid))
    return err(
      "/proc does not list the daemon's own process, so it can not be used to find the program",
    );
  const inSession = await sessionOf(traits.leader);
  const found: OwnProcess[] = [];
  const queue = pids.values();
  const worker = async (): Promise<void> => {
    for (const pid of queue) {
      const isOwn = (await hasMarks(pid, traits.marks)) || (await inSession(pid));
      const stat = isOwn ? await statOf(pid) : null;
      if (stat !== null) found.push({pid, parent: stat.parent, started: stat.started});
    }
  };
  await Promise.all(Array.from({length: parallelMax}, worker));
  return ok(found.sort((left, right) => left.pid - right.pid));
}

/**
 * Returns a function that tests whether a process belongs to the session of `leader`. Comparing
 * session ids is not enough, because a session id is the leader's pid, and pids are reused. The
 * test depends on who has the leader's pid now:
 * - The leader itself: all processes in the session match.
 * - Another process: nothing matches. The kernel reuses a pid only after the session with that id
 *   is empty, so the leader's session is gone.
 * - No process: the session may be the leader's, or that of a later process that got the same pid
 *   and has exited too. So a process in the session matches only if it runs the same executable as
 *   the leader did.
 */
async function sessionOf(leader: Leader | null): Promise<(pid: number) => Promise<boolean>> {
  if (leader === null) return async () => false;
  const {pid: session, started, exe} = leader;
  const now = await statOf(session);
  if (now !== null && now.started !== started) return async () => false;
  return async (pid) => {
    const stat = await statOf(pid);
    if (stat === null || stat.session !== session || stat.started < started) return false;
    return now !== null || (await exeOf(pid)) === exe;
  };
}

async function hasMarks(pid: number, marks: readonly string[]): Promise<boolean> {
  try {
    const variables = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0');
    return marks.every((mark) => variables.includes(mark));
  } catch {
    return false; // The process has ended meanwhile, or belongs to the kernel.
  }
}

interface Stat {
  readonly parent: number;
  readonly session: number;
  readonly started: number;
}

/** Reads /proc/PID/stat. Null if the process has exited or is a zombie. */
async function statOf(pid: number): Promise<Stat | null> {
  try {
    const text = await readFile(`/proc/${pid}/stat`, 'utf8');
    // The name of the program is in parentheses, and may contain parentheses and spaces itself.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const [state = '', parent, , session] = fields;
    if (state === 'Z' || state === 'X') return null;
    return {parent: Number(parent), session: Number(session), started: Number(fields[19])};
  } catch {
    return null;
  }
}

async function exeOf(pid: number): Promise<string> {
  try {
    return await readlink(`/proc/${pid}/exe`);
  } catch {
    return '';
  }
}

/** The record of a process that was started as the leader of a session. Null if it has ended. */
export async function leaderOf(pid: number): Promise<Leader | null> {
  const stat = await statOf(pid);
  return stat === null ? null : {pid, started: stat.started, exe: await exeOf(pid)};
}

/** The processes whose parent is not in the list. */
export function firstOf(processes: readonly OwnProcess[]): readonly OwnProcess[] {
  const pids = new Set(processes.map(({pid}) => pid));
  return processes.filter(({parent}) => !pids.has(parent));
}

/**
 * Sends a signal to a process, after checking that its pid has not been reused. Returns false if
 * the process has exited.
 */
export async function signalOwn(
  one: Pick<OwnProcess, 'pid' | 'started'>,
  signal: NodeJS.Signals,
): Promise<boolean> {
  if ((await statOf(one.pid))?.started !== one.started) return false;
  try {
    process.kill(one.pid, signal);
    return true;
  } catch {
    return false; // The process has ended since the check.
  }
}
