/**
 * Implements the guard's actions at a deadline on the real operating system: pausing processes with
 * the cgroup freezer, killing them, and resetting the node. The guard is the process that enforces
 * the node's lease, and a kill target describes the processes and addresses of one resource.
 *
 * These actions must work while the storage hangs. Only the external commands of a kill target need
 * a disk, and nothing here blocks on one.
 */

import {appendFile} from 'node:fs/promises';
import {join} from 'node:path';
import {isFrozen, setFrozen} from '../../base/host/freezer.ts';
import {isSame} from '../../base/host/process-facts.ts';
import {membersOf, pidsInGroup} from '../../base/host/process-set.ts';
import {resetMachine} from '../../base/host/reset.ts';
import {watchUnit, isUnitGroup, release} from '../../base/host/shelter.ts';
import {firstLeft, kill, type Check} from '../../base/host/kill.ts';
import type {KillTarget, ProcessSet} from '../../base/common/kill-target.ts';
import {system} from '../../base/os/system.ts';
import type {GuardHost} from '../host.ts';
import type {GuardNews} from '../types.ts';
import type {DeadlinesFile} from './saved-deadlines.ts';
import {notesName} from './wire.ts';

/** Creates the real `GuardHost`. `state` is the directory in which the guard leaves its notes. */
export function guardHost(state: string, deadlines: DeadlinesFile, nowMs: () => number): GuardHost {
  return {
    nowMs,
    later(ms, run) {
      const timer = setTimeout(run, Math.max(0, Math.ceil(ms)));
      return () => clearTimeout(timer);
    },
    afterInput: (run) => void setImmediate(run),
    resources: {holds, kill, freeze, thaw},
    note: (news, done) => void note(state, news).then(done),
    save(saved, done) {
      deadlines.write(saved);
      if (done !== undefined) void deadlines.written.then(done);
    },
    reset: (failed) => void resetMachine().then(failed),
  };
}

/**
 * Returns true if all main processes of the kill target are still in its cgroups. Returns false if
 * that cannot be determined.
 */
export function holds({processes = [], mains = []}: KillTarget): boolean {
  try {
    const pids = processes.flatMap((set) => ('group' in set ? pidsInGroup(set.group) : []));
    return mains.every((main) => {
      const now = system.processes.atOnce.factsOf(main.pid);
      return pids.includes(main.pid) && now !== null && isSame(now, main);
    });
  } catch {
    return false;
  }
}

/**
 * Begins to pause the processes of a kill target with the cgroup freezer, and does not wait.
 *
 * The returned check names the processes that are not paused at that moment, or returns null. It
 * does not pause them again, so it also detects a cgroup that somebody else has thawed. Call the
 * check for as long as the suspension lasts, because it also moves the paused processes of a
 * systemd unit into a frozen child cgroup, so that systemd can use the unit's own cgroup again
 * (`watchUnit`).
 */
export function freeze({processes = []}: KillTarget): Check {
  for (const set of processes) if ('group' in set) setFrozen(set.group, true);
  return firstLeft(processes.map(checkPaused));
}

/** Lets the paused processes of a kill target continue. */
export function thaw({processes = []}: KillTarget): void {
  for (const set of processes) if ('group' in set) release(set.group);
}

/** Returns a check that names the processes of the set that are not paused. */
function checkPaused(set: ProcessSet): Check {
  const running = 'group' in set && isUnitGroup(set.group) ? watchUnit(set.group) : runningIn(set);
  return () => {
    const pids = running();
    return pids.length === 0 ? null : `process ${pids.slice(0, 5).join(', ')} is not frozen`;
  };
}

/**
 * Returns a function that lists the processes of the set that can still run. Processes without a
 * cgroup cannot be paused, so they count until they have exited. Once all have exited, none can
 * fork, so they are not searched for again.
 */
function runningIn(set: ProcessSet): () => readonly number[] {
  let isGone = false;
  return () => {
    const pids = isGone || ('group' in set && isFrozen(set.group)) ? [] : membersOf(set);
    isGone = pids.length === 0 && !('group' in set);
    return pids;
  };
}

/** Appends an action of the guard to the notes that the next daemon reads. Never rejects. */
async function note(state: string, news: GuardNews): Promise<void> {
  try {
    const line = `${JSON.stringify({date: new Date().toISOString(), news})}\n`;
    await appendFile(join(state, notesName), line, {mode: 0o600, flush: true});
  } catch {
    // Losing the note is harmless, because the next daemon's probe finds the service down anyway.
  }
}
