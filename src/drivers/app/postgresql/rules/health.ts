/** Decides when a server that runs has failed. Times are those of the monotonic clock. */

import type {Look} from './look.ts';

/** A primary that takes no commit for so long leaves for a standby. A move costs some seconds. */
const uselessMsMax = 30_000;
/** A recovery that does nothing for so long is begun again. */
const stuckMsMax = 60_000;
/** A disk that holds a write for so long is reported. */
const slowMs = 10_000;
/** One probe may have slept through a pause of the machine. */
const probesMin = 3;
/** How long the WAL may stand still before a trial: if all of it is flushed, and if not. */
const restMs = {idle: 15_000, owing: 2_000};

export interface Closed {
  readonly sinceMs: number;
  /** What its recovery had done at the last look, and when that has last changed. */
  readonly work: string | null;
  readonly workedMs: number;
}

export type Closure = 'brief' | 'long' | 'stuck';

export function closedFor({sinceMs, workedMs}: Closed, nowMs: number): Closure {
  if (nowMs - workedMs >= stuckMsMax) return 'stuck';
  return nowMs - sinceMs >= uselessMsMax ? 'long' : 'brief';
}

/** True if a login that has worked under the former rules may fail now. */
export function hasNewRules(former: Look['rules'], now: Look['rules']): boolean {
  if (former === null || now === null) return false;
  const isLoaded = now.loaded !== former.loaded && now.changed >= Math.floor(former.loaded);
  return isLoaded || now.mayLogIn !== former.mayLogIn;
}

/** What the probes know of the flushes of a primary. */
export interface Flow {
  readonly position: number;
  /** When the position has last grown, or a trial has begun or ended. */
  readonly sinceMs: number;
  /** How many probes have seen it so. */
  readonly probes: number;
}

/**
 * Commits of clients are proof enough. With `archive_timeout` each commit of an idle database would
 * cost the archive a file, so it only writes to its disk until a client has something to flush.
 */
export function trialFor(own: Look, flow: Flow, nowMs: number): 'commit' | 'write' | null {
  // An empty page begins with a header.
  const owes = own.inserted > own.position + (own.position % 1_024 === 0 ? 40 : 0);
  if (nowMs - flow.sinceMs < restMs[owes ? 'owing' : 'idle']) return null;
  return owes || !own.archivesByTime ? 'commit' : 'write';
}

/** For a trial that has not ended. Each byte that is flushed meanwhile begins the count again. */
export function stallOf({sinceMs, probes}: Flow, nowMs: number): 'slow' | 'stalled' | null {
  if (probes < probesMin || nowMs - sinceMs < slowMs) return null;
  return nowMs - sinceMs < uselessMsMax ? 'slow' : 'stalled';
}
