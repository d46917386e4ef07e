/** The process table with action ids, to find what the previous daemon has started. */

import {system} from '../os/system.ts';

export interface ProcessSeen {
  readonly pid: number;
  readonly pgid: number;
  /** The session of the process. Null if the system does not report it. */
  readonly sid: number | null;
  /** The state letter of proc(5) or ps(1). Z means that the process has ended. */
  readonly state: string;
  /** The start time in ticks since boot. Null if the system does not report it. */
  readonly started: number | null;
  /**
   * The id of the action that the process belongs to, read from its environment variable
   * `HA_ACTION_ID`. Null if the variable is not set, or if the environment can not be read.
   */
  readonly mark: string | null;
  /** The program and its arguments. Null if the system does not show them separately. */
  readonly words: readonly string[] | null;
}

/**
 * Lists the processes of this machine. Returns null if the table can not be read. Then nothing is
 * known about any process.
 */
export type ProcessTable = (markName: string) => Promise<readonly ProcessSeen[] | null>;

export const readProcesses: ProcessTable = async (markName) => {
  const {processes} = system;
  const seen: ProcessSeen[] = [];
  try {
    for (const {pid, group, session, state, started, variables} of await processes.list('all')) {
      const variable = variables.find((one) => one.startsWith(`${markName}=`));
      const mark = variable?.slice(markName.length + 1) ?? null;
      // The arguments are only needed for processes with an action id.
      const words = mark === null ? null : await processes.wordsOf(pid);
      seen.push({pid, pgid: group, sid: session, state, started: started || null, mark, words});
    }
    return seen;
  } catch {
    return null;
  }
};

/**
 * The start time of a process in ticks since boot. Null if the process has exited, or if the system
 * does not report the time.
 */
export async function startedOf(pid: number): Promise<number | null> {
  return (await system.processes.factsOf(pid).catch(() => null))?.started || null;
}
