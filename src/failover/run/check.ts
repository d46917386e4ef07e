/**
 * One regular check of a resource. A timeout may cost the program its life, so this finds out
 * whether the program is to blame for it.
 */

import {busyFactor} from '../../base/common/ending.ts';
import type {Timers, Work} from '../../base/common/work.ts';
import {policyOf} from '../../config/service/repair-policy.ts';
import type {ProbeOutcome} from '../types.ts';
import {look, type Actor} from './act.ts';

export interface Checking {
  readonly signal: AbortSignal;
  /** True if the machine has no processor time to spare. Default: it has. */
  readonly isBusy?: (() => Work<boolean>) | undefined;
  /** Called with the result of a check that has timed out, if a second one has to decide. */
  readonly onOverdue?: (first: ProbeOutcome) => void;
}

/** A check counts only if this process has stood still for less than this share of its time. */
const stallShare = 1 / 5;
/** So many times during a timeout it looks at the clock, but not more often than `tickMsMin`. */
const ticks = 20;
const tickMsMin = 50;

/**
 * Where a timeout is a failure, the answer is marked `late` if the program had all its time. On a
 * busy machine it gets a second, longer check that comes before other work.
 */
export function* check(actor: Actor, {signal, isBusy, onOverdue}: Checking): Work<ProbeOutcome> {
  const {probeMs} = actor.resource;
  if (!policyOf(actor.service, actor.resource).timeoutFails)
    return yield* look(actor, probeMs, signal);
  const first = yield* timed(actor, probeMs, signal);
  if (first.late !== true || isBusy === undefined || !(yield* isBusy())) return first;
  onOverdue?.(first);
  return yield* timed({...actor, urgent: true}, busyFactor * probeMs, signal);
}

function* timed(actor: Actor, limitMs: number, signal: AbortSignal): Work<ProbeOutcome> {
  const stalledMs = watchStalls(actor.runtime, Math.max(tickMsMin, limitMs / ticks));
  const seen = yield* look(actor, limitMs, signal);
  const hasStalled = stalledMs() > limitMs * stallShare;
  if (seen.code !== 'timed-out' || seen.state !== 'unknown' || seen.waited === true) return seen;
  if (!hasStalled) return {...seen, late: true};
  return {...seen, detail: `${seen.detail}; that does not count, because this node has stalled`};
}

/** Returns a function that ends the watch, and says by how much its timers were late in all. */
function watchStalls(timers: Timers, tickMs: number): () => number {
  let lostMs = 0;
  let dueMs = timers.nowMs() + tickMs;
  const lateMs = (): number => Math.max(0, timers.nowMs() - dueMs);
  const tick = (): void => {
    lostMs += lateMs();
    dueMs = timers.nowMs() + tickMs;
    cancel = timers.later(tickMs, tick);
  };
  let cancel = timers.later(tickMs, tick);
  return () => {
    cancel();
    return lostMs + lateMs();
  };
}
