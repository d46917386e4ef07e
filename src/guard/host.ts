/** What a guard needs of its machine. The daemon's stand-in for the guard needs the same. */

import {noteMs} from '../base/common/ending.ts';
import type {Timers} from '../base/common/work.ts';
import type {ResourcePorts} from './suspension.ts';
import type {GuardNews, SavedDeadlines} from './types.ts';

export interface GuardHost extends Pick<Timers, 'nowMs' | 'later'> {
  readonly resources: ResourcePorts;
  /** Calls `run` when the messages that have arrived by now were read. */
  afterInput(run: () => void): void;
  /** Leaves a note for the next daemon. It is lost if the disk does not take it. */
  note(news: GuardNews, done: () => void): void;
  /** Replaces the saved deadlines, whose times are on the guard's clock. It waits for no disk. */
  save(saved: SavedDeadlines, done?: () => void): void;
  /** Resets the node. Calls `failed` if this process outlives every way to do that. */
  reset(failed: (fault: string) => void): void;
  /** For the simulator's checks: called with all that a guard does. */
  observe?(news: GuardNews): void;
}

/** No timer is longer, because those of Node.js overflow. */
const waitMsMax = 3_600_000;

/**
 * Returns a function that has `tick` called, now and at the time that `tick` returns. Messages come
 * first: a process that was stalled must see a renewal before it sees the deadline.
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

/** Leaves a note if the disk takes it in time, and resets the node. `failed` gets the bad news. */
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
