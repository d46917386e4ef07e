/**
 * What happens at a deadline. Only the commands of a kill target need a disk, and nothing waits for
 * one.
 */

import {appendFile} from 'node:fs/promises';
import {join} from 'node:path';
import {isFrozen, setFrozen} from '../../base/host/freezer.ts';
import {membersOf} from '../../base/host/process-set.ts';
import {resetMachine} from '../../base/host/reset.ts';
import {firstLeft, type Check} from '../../base/host/kill.ts';
import {noteMs} from '../../base/common/ending.ts';
import type {KillTarget, ProcessSet} from '../../base/common/kill-target.ts';
import type {Guard} from '../guard.ts';
import type {GuardNews} from '../types.ts';
import {notesName} from './wire.ts';

export {kill} from '../../base/host/kill.ts';

/**
 * Freezes the processes of a kill target, and does not wait. The check says what is not frozen at
 * that moment, or null. It changes nothing, so it also tells of a group that somebody else has
 * thawed.
 */
export function freeze({processes = []}: KillTarget): Check {
  for (const set of processes) if ('group' in set) setFrozen(set.group, true);
  return firstLeft(processes.map(stillness));
}

export function thaw({processes = []}: KillTarget): void {
  for (const set of processes) if ('group' in set) setFrozen(set.group, false);
}

/** Processes without a cgroup can not be frozen. Once none is left, none can fork. */
function stillness(set: ProcessSet): Check {
  let isGone = false;
  return () => {
    const pids = isGone || ('group' in set && isFrozen(set.group)) ? [] : membersOf(set);
    isGone = pids.length === 0 && !('group' in set);
    return pids.length === 0 ? null : `process ${pids.slice(0, 5).join(', ')} is not frozen`;
  };
}

/** Leaves a note for the next daemon. It is lost if the disk does not take it. */
export async function note(state: string, news: GuardNews): Promise<void> {
  try {
    const line = `${JSON.stringify({date: new Date().toISOString(), news})}\n`;
    await appendFile(join(state, notesName), line, {mode: 0o600, flush: true});
  } catch {
    // The next daemon finds the service down all the same.
  }
}

/** Resets the node. If this process outlives every way to do that, resolves to the bad news. */
export async function reset(state: string, news: GuardNews): Promise<GuardNews> {
  await Promise.race([note(state, news), new Promise((done) => setTimeout(done, noteMs))]);
  const fault = await resetMachine();
  return {...news, kind: 'left', remains: [...news.remains, `the reset failed: ${fault}`]};
}

/**
 * Returns a function that lets the guard do what is due, now and then in time. It does so after
 * the sockets were read: a process that was stalled must see a renewal before it sees the deadline.
 */
export function drive(guard: Guard, nowMs: () => number, after = (): void => {}): () => void {
  let timer: NodeJS.Timeout | undefined;
  let isWaking = false;
  const tick = (): void => {
    isWaking = false;
    clearTimeout(timer);
    const dueMs = guard.tick(nowMs());
    if (dueMs < Infinity) timer = setTimeout(wake, Math.min(3_600_000, Math.ceil(dueMs - nowMs())));
    after();
  };
  const wake = (): void => {
    if (!isWaking) setImmediate(tick);
    isWaking = true;
  };
  return wake;
}
