/**
 * Overlaps, which are the periods in which a process of the service ran although another node had
 * started the service, and the decision whether a stall of the test machine excuses them.
 */

import {existsSync, readFileSync} from 'node:fs';
import type {Stall} from '../cluster/harness/stall-witness.ts';
import {waitMarginMs} from '../../src/lease/margins.ts';

/** Its times are on the same clock as those of a stall. */
export interface Overlap {
  readonly node: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Findings {
  readonly overlaps: readonly Overlap[];
  /** Descriptions of everything else that went wrong, such as a lost write. */
  readonly others: readonly string[];
}

export type Verdict = 'passed' | 'excused' | 'failed';

/** After a stall, the guard gets its usual time to suspend a service whose deadline has passed. */
const catchUpMs = 300;
const replaysMax = 2;

/**
 * While a process overlaps, it keeps appending lines of the form `NODE FROM NOW` to this file, with
 * the times in seconds. Its last line therefore shows how long the overlap lasted.
 */
export function readOverlaps(path: string): readonly Overlap[] {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
  const byStart = new Map<string, Overlap>();
  for (const [node = '', from, now] of lines.map((line) => line.split(' '))) {
    const [fromMs, untilMs] = [Math.round(Number(from) * 1_000), Math.round(Number(now) * 1_000)];
    byStart.set(`${node} ${from}`, {node, fromMs, untilMs});
  }
  return [...byStart.values()];
}

export function linesOf({overlaps, others}: Findings): readonly string[] {
  const lines = overlaps.map(({node, fromMs, untilMs}) => {
    const period = `from ${fromMs / 1_000} s to ${untilMs / 1_000} s`;
    return `the service ran on ${node} ${period}, although another node had started it`;
  });
  return [...lines, ...others];
}

/**
 * A takeover waits for a safety margin after the owner's deadline. A stall can therefore cause an
 * overlap only after it has used up that margin, and only until the guard has caught up.
 */
function explains({atMs: endMs, lengthMs}: Stall, {fromMs, untilMs}: Overlap): boolean {
  const marginUsedMs = endMs - lengthMs + waitMarginMs;
  return marginUsedMs <= endMs && marginUsedMs <= fromMs && untilMs <= endMs + catchUpMs;
}

/** A run is excused only if it found nothing but overlaps, and a stall explains each of them. */
export function verdictOf({overlaps, others}: Findings, stalls: readonly Stall[]): Verdict {
  if (others.length > 0) return 'failed';
  if (overlaps.length === 0) return 'passed';
  const isExplained = (overlap: Overlap): boolean => stalls.some((one) => explains(one, overlap));
  return overlaps.every(isExplained) ? 'excused' : 'failed';
}

/**
 * Replays a seed whose run was excused, because that run ended early. Returns the verdict of each
 * run. If the last replay would be excused too, it fails, because the seed has never passed.
 */
export async function withReplays(
  play: (attempt: number) => Promise<Verdict>,
): Promise<readonly Verdict[]> {
  const excused: Verdict[] = [];
  for (;;) {
    const verdict = await play(excused.length + 1);
    if (verdict !== 'excused') return [...excused, verdict];
    if (excused.length === replaysMax) return [...excused, 'failed'];
    excused.push(verdict);
  }
}
