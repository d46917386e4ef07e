/**
 * Judges each standby by what it confirms, however it fails: its node, its network, its server or
 * its disk. Times are those of the monotonic clock.
 */

import {standbyOf, type Followed} from './look.ts';

/** How often the primary is asked. */
export const watchMs = 1_000;
/** A standby that lacks WAL, and confirms none for so long, is stuck. */
const stillMs = 1_300;
/** For how long a standby must be well before it is awaited, by the number of its last losses. */
const trialsMs = [0, 0, 10_000, 30_000, 60_000];
const forgetMs = 300_000;

export interface Pace {
  readonly position: number;
  /** Since when it lacks WAL at that position. */
  readonly stillSinceMs: number | null;
  readonly isStuck: boolean;
  /** Since when it streams, and was not stuck. */
  readonly wellSinceMs: number | null;
  /** When commits have stopped waiting for it. */
  readonly lostMs: readonly number[];
  readonly seenMs: number;
}

/** Undefined until the node has streamed. */
export function paceOf(
  before: Pace | undefined,
  [primary, node]: readonly [Followed, string],
  nowMs: number,
): Pace | undefined {
  const one = standbyOf(primary, node);
  if (before === undefined && one?.streams !== true) return undefined;
  const position = one?.position ?? 0;
  // After a pause of this machine the standby has had no chance to answer.
  const goesOn = before?.position === position && nowMs - before.seenMs < 2 * watchMs;
  const owes = one !== undefined && position < primary.position;
  const stillSinceMs = owes ? ((goesOn ? before.stillSinceMs : null) ?? nowMs) : null;
  const isStuck = stillSinceMs !== null && nowMs - stillSinceMs >= stillMs;
  const wellSinceMs = one?.streams === true && !isStuck ? (before?.wellSinceMs ?? nowMs) : null;
  return {
    position,
    stillSinceMs,
    isStuck,
    wellSinceMs,
    lostMs: before?.lostMs ?? [],
    seenMs: nowMs,
  };
}

/** How soon the next look can tell something new. */
export function pauseMs(paces: Iterable<Pace>, nowMs: number): number {
  const dues = [...paces].map(({stillSinceMs, isStuck}) =>
    stillSinceMs === null || isStuck ? Infinity : stillSinceMs + stillMs - nowMs,
  );
  return Math.max(1, Math.min(watchMs, ...dues));
}

export function withLoss(pace: Pace, nowMs: number): Pace {
  return {...pace, wellSinceMs: null, lostMs: [...pace.lostMs, nowMs].slice(1 - trialsMs.length)};
}

/**
 * Each loss holds the commits up. So a standby that comes and goes must first show that it stays.
 */
export function trialMs({lostMs}: Pace, nowMs: number): number {
  return trialsMs[lostMs.filter((ms) => nowMs - ms < forgetMs).length]!;
}

export function isOnTrial(pace: Pace, nowMs: number): boolean {
  return nowMs - (pace.wellSinceMs ?? nowMs) < trialMs(pace, nowMs);
}

/** `primary` may be newer than the pace. */
export function hangs(pace: Pace | undefined, primary: Followed, node: string): boolean {
  return pace?.isStuck === true && standbyOf(primary, node)?.position === pace.position;
}
