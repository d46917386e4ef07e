/**
 * Kills an action (start, stop or task) that is still running from before a restart of the daemon.
 * Only the action's process group is killed. A program that the action has started in another
 * process group is part of the service, and keeps running.
 */

import {basename} from 'node:path';
import {killGraceMs, unkillableMs} from '../common/ending.ts';
import type {FoundAction} from './action-lines.ts';
import {markName} from './action-records.ts';
import {endGroup, signalGroup, type SignalGroup} from './process-group.ts';
import {readProcesses, type ProcessSeen, type ProcessTable} from './process-table.ts';

/**
 * The result of trying to end an action of the previous daemon:
 * - `gone`: it had already exited
 * - `ended`: it was still running and has now been terminated
 * - `lingers`: it could not be terminated, or its state is unknown
 */
export interface LeftoverEnd {
  readonly state: 'gone' | 'ended' | 'lingers';
  /** The reason for `lingers`, else empty. */
  readonly detail: string;
}

export interface EndingPorts {
  readonly table?: ProcessTable;
  readonly signalGroup?: SignalGroup;
}

/**
 * What the process table says about an action:
 * - `gone`: it has exited
 * - `pid`: it is still running as this process
 * - `why`: a message that says why it can not be identified or terminated
 */
type Judged = 'gone' | {readonly pid: number} | {readonly why: string};

/**
 * Kills the action if it is still running. Never rejects. The duration is bounded: one read of the
 * process table, one wait after SIGTERM and one after SIGKILL.
 */
export async function endLeftover(
  found: FoundAction,
  ports: EndingPorts = {},
): Promise<LeftoverEnd> {
  const {table = readProcesses, signalGroup: signal = signalGroup} = ports;
  const judged = judge(found, await table(markName), signal);
  if (judged === 'gone') return {state: 'gone', detail: ''};
  if ('why' in judged) return {state: 'lingers', detail: judged.why};
  const {pid} = judged;
  const isEnded = await endGroup({
    pgid: pid,
    // The process is not our child, so there is no exit status to wait for. It is enough that its
    // process group disappears.
    leaderExited: () => true,
    graceMs: killGraceMs(found.facts?.deadlineMs ?? 0),
    unkillableMs,
    signalGroup: signal,
  });
  if (isEnded) return {state: 'ended', detail: ''};
  return {state: 'lingers', detail: `process ${pid} still exists after SIGKILL`};
}

function judge(
  found: FoundAction,
  table: readonly ProcessSeen[] | null,
  signal: SignalGroup,
): Judged {
  if (table === null)
    return {why: 'the process table cannot be read, so the action might still be running'};
  const {pid} = found;
  if (pid === null) return judgeMarked(found, table);
  const seen = table.find((one) => one.pid === pid);
  if (seen === undefined) {
    const isHidden = signal(pid, 0) && !table.some((one) => one.pgid === pid);
    return isHidden
      ? {why: `process ${pid} exists, but this daemon cannot see it in the process table`}
      : 'gone';
  }
  if (seen.state === 'Z') return 'gone';
  return judgeSeen(found, seen);
}

/**
 * The process `seen` has the pid that was recorded for the action. Checks whether it really is the
 * action's process, or another one that has reused the pid. Compares the start times if both are
 * known, and otherwise looks for the action id in the environment of the process.
 */
function judgeSeen(found: FoundAction, seen: ProcessSeen): Judged {
  const isLeader = seen.pgid === seen.pid;
  if (found.started !== null && seen.started !== null) {
    if (found.started !== seen.started) return 'gone';
  } else if (seen.mark !== found.id) {
    if (seen.mark !== null || !isLeader) return 'gone';
    return {
      why:
        `process ${seen.pid} might belong to this action, but the daemon cannot read the ` +
        "process's environment to verify that",
    };
  }
  return isLeader
    ? {pid: seen.pid}
    : {why: `process ${seen.pid} has left its process group, so the daemon does not terminate it`};
}

/**
 * Finds the main process of an action whose pid was not recorded, because the daemon was killed
 * right after it had created the process. The search uses the action id in the environment of each
 * process. Children inherit that id, so several processes may have it. The main process is the one
 * that leads its session and has the recorded command line.
 */
function judgeMarked({id, facts}: FoundAction, table: readonly ProcessSeen[]): Judged {
  const marked = table.filter((one) => one.mark === id && one.state !== 'Z');
  const [first] = marked;
  if (first === undefined) return 'gone';
  const leaders = marked.filter((one) => (one.sid ?? one.pgid) === one.pid);
  const [leader] = leaders;
  if (leader !== undefined && leaders.length === 1 && isCalledWith(leader, facts?.words ?? [])) {
    return {pid: leader.pid};
  }
  const isOver = ({sid}: ProcessSeen): boolean =>
    sid !== null && !table.some((one) => one.pid === sid && one.state !== 'Z');
  if (leader === undefined && marked.every(isOver)) return 'gone';
  return {
    why:
      `process ${first.pid} might belong to this action, but the daemon cannot identify the ` +
      "action's main process, so it does not terminate anything",
  };
}

/**
 * True if the process has the recorded command line. Other words may come before it: the
 * interpreter of a script, or the program that changes the user.
 */
function isCalledWith({words: seen}: ProcessSeen, words: readonly string[]): boolean {
  const [program = '', ...rest] = words;
  if (program === '' || seen === null) return false;
  const tail = seen.slice(-words.length);
  if (tail.length < words.length) return false;
  const isSame = rest.every((word, index) => tail[index + 1] === word);
  return isSame && basename(tail[0] ?? '') === basename(program);
}
