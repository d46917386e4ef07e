/**
 * Detects standbys that are stuck or flapping. A standby is judged only by the WAL that it
 * acknowledges, so it does not matter whether its node, network, server or disk has failed. All
 * times are from the monotonic clock.
 */

import {standbyOf, type PgStandbysStatus} from './status.ts';

/** The interval at which the primary is polled. */
export const watchMs = 1_000;
/** A standby that is behind and acknowledges no WAL for this long is stuck. */
const stuckAfterMs = 1_300;
/**
 * How long a standby must be healthy before it becomes synchronous again (its probation), indexed
 * by the number of times that it was recently lost.
 */
const probationsMs = [0, 0, 10_000, 30_000, 60_000];
/** A loss no longer counts after this time. */
const forgetMs = 300_000;

/** The progress of one standby, as its primary sees it. */
export interface Pace {
  readonly position: number;
  /** Since when the standby has been behind without advancing, or null if it is not behind. */
  readonly stillSinceMs: number | null;
  readonly isStuck: boolean;
  /** Since when the standby has been streaming without getting stuck. */
  readonly wellSinceMs: number | null;
  /** The most recent times at which it was removed from the synchronous standbys. */
  readonly lostMs: readonly number[];
  readonly seenMs: number;
}

/**
 * Updates a standby's progress from the primary's status. Returns undefined until it has streamed.
 */
export function paceOf(
  before: Pace | undefined,
  [primary, node]: readonly [PgStandbysStatus, string],
  nowMs: number,
): Pace | undefined {
  const one = standbyOf(primary, node);
  if (before === undefined && one?.streams !== true) return undefined;
  const position = one?.position ?? 0;
  // A long interval between two polls means that this machine was paused. The standby had no chance
  // to respond in that time, so the clock restarts.
  const isUnchanged = before?.position === position && nowMs - before.seenMs < 2 * watchMs;
  const isBehind = one !== undefined && position < primary.position;
  const stillSinceMs = isBehind ? ((isUnchanged ? before.stillSinceMs : null) ?? nowMs) : null;
  const isStuck = stillSinceMs !== null && nowMs - stillSinceMs >= stuckAfterMs;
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

/**
 * Returns the delay until the next poll, which comes early if a standby is about to count as stuck.
 */
export function pauseMs(paces: Iterable<Pace>, nowMs: number): number {
  const dues = [...paces].map(({stillSinceMs, isStuck}) =>
    stillSinceMs === null || isStuck ? Infinity : stillSinceMs + stuckAfterMs - nowMs,
  );
  return Math.max(1, Math.min(watchMs, ...dues));
}

/** Records that the standby has been removed from the synchronous standbys. */
export function withLoss(pace: Pace, nowMs: number): Pace {
  return {
    ...pace,
    wellSinceMs: null,
    lostMs: [...pace.lostMs, nowMs].slice(1 - probationsMs.length),
  };
}

/**
 * Returns the length of the standby's probation. Every loss of a synchronous standby stalls
 * commits, so a flapping standby must first show that it is stable.
 */
export function probationLengthMs({lostMs}: Pace, nowMs: number): number {
  return probationsMs[lostMs.filter((ms) => nowMs - ms < forgetMs).length]!;
}

/** Returns true if the standby is still on probation, and so must not become synchronous yet. */
export function isOnProbation(pace: Pace, nowMs: number): boolean {
  return nowMs - (pace.wellSinceMs ?? nowMs) < probationLengthMs(pace, nowMs);
}

/**
 * Returns true if the standby is stuck. `primary` may be newer than `pace`, so this also checks
 * that the standby has not advanced since.
 */
export function isStandbyStuck(
  pace: Pace | undefined,
  primary: PgStandbysStatus,
  node: string,
): boolean {
  return pace?.isStuck === true && standbyOf(primary, node)?.position === pace.position;
}
