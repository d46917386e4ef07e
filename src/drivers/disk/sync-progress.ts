/**
 * Formats the progress of a resynchronization as a bar and an estimated remaining time. Often only
 * the amount left to copy is known. The largest such amount seen so far then counts as the total.
 */

import {formatAge} from '../../base/common/duration.ts';

interface Run {
  /**
   * `most` is the largest remaining amount that was reported so far. `sinceMs` is the time of that
   * report.
   */
  readonly most: number;
  readonly sinceMs: number;
}

const barChars = 10;
/** How long to observe the progress before estimating the speed, ms. */
const paceMs = 2_000;
/** The longest remaining time that is shown, ms. */
const estimateMsMax = 30 * 86_400_000;

export class SyncProgress {
  readonly #runs = new Map<string, Run>();

  /**
   * Returns the progress as text, such as `[###-------] 30 %, about 4 min left`. `left` is the
   * amount that is left to copy. `whole` is the total in the same unit, or 0 if it is unknown.
   */
  describe(name: string, left: number, whole = 0): string {
    const nowMs = performance.now();
    const known = this.#runs.get(name);
    const run = known === undefined || left > known.most ? {most: left, sinceMs: nowMs} : known;
    this.#runs.set(name, run);
    const all = Math.max(run.most, whole);
    const share = all > 0 ? (all - left) / all : 1;
    const filled = Math.floor(share * barChars);
    const bar = `${'#'.repeat(filled)}${'-'.repeat(barChars - filled)}`;
    const text = `[${bar}] ${Math.floor(share * 100)} %`;
    const tookMs = nowMs - run.sinceMs;
    const restMs = (tookMs / (run.most - left)) * left;
    const isPace = tookMs >= paceMs && restMs < estimateMsMax;
    return isPace ? `${text}, about ${formatAge(restMs)} left` : text;
  }

  /** Resets the progress. Call this when a resynchronization has ended or lost its connection. */
  forget(name: string): void {
    this.#runs.delete(name);
  }
}
