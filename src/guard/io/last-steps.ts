/**
 * What happens at a deadline. Only the commands of a kill target need a disk, and nothing waits for
 * one.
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

/** What can not be read is not held. */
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
 * Freezes the processes of a kill target, and does not wait. The check says what is not frozen at
 * that moment, or null. It does not freeze those again, so it also tells of a group that somebody
 * else has thawed. Call it for as long as the suspension lasts: it gives systemd its groups back.
 */
export function freeze({processes = []}: KillTarget): Check {
  for (const set of processes) if ('group' in set) setFrozen(set.group, true);
  return firstLeft(processes.map(stillness));
}

export function thaw({processes = []}: KillTarget): void {
  for (const set of processes) if ('group' in set) release(set.group);
}

function stillness(set: ProcessSet): Check {
  const running = 'group' in set && isUnitGroup(set.group) ? watchUnit(set.group) : runningIn(set);
  return () => {
    const pids = running();
    return pids.length === 0 ? null : `process ${pids.slice(0, 5).join(', ')} is not frozen`;
  };
}

/** Processes without a cgroup can not be frozen. Once none is left, none can fork. */
function runningIn(set: ProcessSet): () => readonly number[] {
  let isGone = false;
  return () => {
    const pids = isGone || ('group' in set && isFrozen(set.group)) ? [] : membersOf(set);
    isGone = pids.length === 0 && !('group' in set);
    return pids;
  };
}

async function note(state: string, news: GuardNews): Promise<void> {
  try {
    const line = `${JSON.stringify({date: new Date().toISOString(), news})}\n`;
    await appendFile(join(state, notesName), line, {mode: 0o600, flush: true});
  } catch {
    // The next daemon finds the service down all the same.
  }
}
