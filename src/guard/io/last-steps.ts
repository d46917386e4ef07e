/**
 * What happens at a deadline. Only the commands of a grip need a disk, and nothing waits for one.
 */

import {appendFile} from 'node:fs/promises';
import {join} from 'node:path';
import {isFrozen, setFrozen} from '../../base/host/freezer.ts';
import {killAll, membersOf} from '../../base/host/process-set.ts';
import {hasAddress, removeAddress} from '../../base/host/remove-address.ts';
import {launch, resetMachine} from '../../base/host/reset.ts';
import {noteMs} from '../../base/common/ending.ts';
import type {Grip, ProcessSet} from '../../base/common/grip.ts';
import type {Guard} from '../guard.ts';
import type {GuardNews} from '../types.ts';
import {notesName} from './wire.ts';

type Check = () => string | null;

/** See `GuardPorts.strike`. What can not be checked counts as left. */
export function strike({addresses = [], commands = [], processes = []}: Grip): Check {
  const steps = [
    ...addresses.map((one) => (): Check => {
      removeAddress(one);
      return () => (hasAddress(one) ? `the address ${one.address} is still up` : null);
    }),
    ...commands.map((argv) => (): Check => {
      let left: string | null = `${argv.join(' ')} has not ended`;
      launch(argv, (fault) => (left = fault));
      return () => left;
    }),
    ...processes.map((set) => (): Check => {
      killAll(set);
      return () => survivors(set);
    }),
  ];
  const checks = steps.map((step) =>
    orFault(
      step,
      (fault): Check =>
        () =>
          fault,
    ),
  );
  return () => checks.map((check) => orFault(check, String)).find((left) => left !== null) ?? null;
}

/**
 * Freezes the processes of a grip, and does not wait. The check says what is not frozen at that
 * moment, or null. It changes nothing, so it also tells of a group that somebody else has thawed.
 */
export function freeze({processes = []}: Grip): Check {
  for (const set of processes) if ('group' in set) setFrozen(set.group, true);
  return () =>
    processes.map((set) => orFault(() => unfrozen(set), String)).find((one) => one !== null) ??
    null;
}

export function thaw({processes = []}: Grip): void {
  for (const set of processes) if ('group' in set) setFrozen(set.group, false);
}

function unfrozen(set: ProcessSet): string | null {
  const pids = 'group' in set && isFrozen(set.group) ? [] : membersOf(set);
  return pids.length === 0 ? null : `process ${pids.slice(0, 5).join(', ')} is not frozen`;
}

/** Kills again, because a process may have forked since the last time. */
function survivors(set: ProcessSet): string | null {
  const pids = membersOf(set);
  if (pids.length === 0) return null;
  killAll(set);
  return `process ${pids.slice(0, 5).join(', ')} has survived SIGKILL`;
}

function orFault<Value>(work: () => Value, otherwise: (fault: string) => Value): Value {
  try {
    return work();
  } catch (error) {
    return otherwise(String(error));
  }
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
