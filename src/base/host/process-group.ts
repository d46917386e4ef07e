/**
 * Kills a process group: sends SIGTERM, later SIGKILL, and checks that no process is left. Use this
 * only for a group that the daemon has created, and only if you are sure that the group id has not
 * been reused.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import type {ProcessFacts} from '../os/parts/processes.ts';
import {system} from '../os/system.ts';

/**
 * Sends a signal to a group. Returns false if there is no such group. Tests can replace this
 * function.
 */
export type SignalGroup = (pgid: number, signal: NodeJS.Signals | 0) => boolean;

export interface EndGroupOptions {
  readonly pgid: number;
  /** True if the first process of the group has ended and its exit status was read. */
  readonly leaderExited: () => boolean;
  readonly graceMs: number;
  /** How long to wait after SIGKILL, ms. */
  readonly unkillableMs: number;
  readonly signalGroup: SignalGroup;
}

/** The shortest and the longest pause between two checks, ms. */
const lookMsMin = 2;
const lookMsMax = 50;
/** The delay before the first check for zombies, and the interval between later checks, ms. */
const zombieLookMsMin = 10;
const zombieLookMsMax = 250;

/**
 * Ends the group. Returns true as soon as no process of it is left. Returns false if a process
 * still exists after `graceMs` + `unkillableMs`.
 */
export async function endGroup(options: EndGroupOptions): Promise<boolean> {
  options.signalGroup(options.pgid, 'SIGTERM');
  // A stopped process handles SIGTERM only after SIGCONT.
  options.signalGroup(options.pgid, 'SIGCONT');
  if (await isGoneWithin(options, options.graceMs)) return true;
  options.signalGroup(options.pgid, 'SIGKILL');
  return isGoneWithin(options, options.unkillableMs);
}

/**
 * Sends a signal to a child's process group. The child must have been started with `detached`,
 * which gives it a group of its own. Returns false if the group does not exist.
 */
export const signalGroup: SignalGroup = (pgid, signal) => {
  try {
    process.kill(-pgid, signal);
    return true;
  } catch (error) {
    // EPERM means that the group exists, but belongs to another user now. Only ESRCH means that it
    // does not exist.
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
};

async function isGoneWithin(options: EndGroupOptions, boundMs: number): Promise<boolean> {
  const dueMs = performance.now() + boundMs;
  let lookMs = lookMsMin;
  let zombiesDueMs = performance.now() + zombieLookMsMin;
  for (;;) {
    if (isGone(options)) return true;
    const nowMs = performance.now();
    if (options.leaderExited() && nowMs >= zombiesDueMs) {
      if (await isOnlyZombies(options.pgid)) return true;
      zombiesDueMs = performance.now() + zombieLookMsMax;
    }
    const leftMs = dueMs - nowMs;
    if (leftMs <= 0) return false;
    await sleep(Math.min(lookMs, Math.max(1, leftMs)));
    lookMs = Math.min(lookMsMax, lookMs * 2);
  }
}

function isGone(options: EndGroupOptions): boolean {
  return options.leaderExited() && !options.signalGroup(options.pgid, 0);
}

/**
 * True if all remaining processes of the group are zombies. Zombies count as exited, because in
 * many containers process 1 never reaps them. False if the processes can not be listed.
 */
export async function isOnlyZombies(pgid: number): Promise<boolean> {
  const members = await groupMembers(pgid);
  return members !== null && members.every((member) => member.state === 'Z');
}

/** The processes of a group. Null if they can not be listed. */
export async function groupMembers(pgid: number): Promise<readonly ProcessFacts[] | null> {
  const table = await system.processes.list('none').catch(() => null);
  return table?.filter(({group}) => group === pgid) ?? null;
}
