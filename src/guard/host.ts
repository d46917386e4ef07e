/**
 * Defines what the guard needs from its machine: a clock, timers, files and a way to reset the
 * node. The guard is the process that suspends or stops services when the node's lease expires. The
 * backup guard inside the daemon and the simulator use the same interface.
 */

import {noteMs} from '../base/common/ending.ts';
import type {Timers} from '../base/common/work.ts';
import type {ResourcePorts} from './suspension.ts';
import type {GuardNews, SavedDeadlines} from './types.ts';

export interface GuardHost extends Pick<Timers, 'nowMs' | 'later'> {
  readonly resources: ResourcePorts;
  /** Calls `run` after all messages that have arrived so far have been read. */
  afterInput(run: () => void): void;
  /** Records an action of the guard for the next daemon. The note is lost if the write fails. */
  note(news: GuardNews, done: () => void): void;
  /**
   * Replaces the saved deadlines, whose times are on the guard's clock. It never blocks on a disk.
   */
  save(saved: SavedDeadlines, done?: () => void): void;
  /**
   * Resets the node. Calls `failed` if this process is still running after every method was tried.
   */
  reset(failed: (fault: string) => void): void;
  /** Called with every action of the guard, so that the simulator can check it. */
  observe?(news: GuardNews): void;
}

/** The longest delay of a timer, because very long timers overflow in Node.js. */
const waitMsMax = 3_600_000;

/**
 * Returns a function that schedules a call of `tick`. `tick` is then called again at the time that
 * it returns. Waiting messages are always read first, because a process that was stalled must see a
 * lease renewal before it acts on the deadline.
 */
export function ticker(host: GuardHost, tick: () => number): () => void {
  let cancel: (() => void) | undefined;
  let isWaking = false;
  const run = (): void => {
    isWaking = false;
    cancel?.();
    const dueMs = tick();
    if (dueMs < Infinity) cancel = host.later(Math.min(waitMsMax, dueMs - host.nowMs()), wake);
  };
  const wake = (): void => {
    if (!isWaking) host.afterInput(run);
    isWaking = true;
  };
  return wake;
}

/**
 * Resets the node, after waiting up to `noteMs` for a note with the reason (`news`) to reach the
 * disk. If the reset fails, `failed` is called with a report of kind `left`, which means that the
 * service may still run.
 */
export function resetNode(
  host: GuardHost,
  news: GuardNews,
  failed: (news: GuardNews) => void,
): void {
  let hasBegun = false;
  const reset = (): void => {
    if (hasBegun) return;
    hasBegun = true;
    host.reset((fault) => {
      failed({...news, kind: 'left', remains: [...news.remains, `the reset failed: ${fault}`]});
    });
  };
  host.observe?.(news);
  host.later(noteMs, reset);
  host.note(news, reset);
}
