/**
 * Detects a program that is restarted again and again by systemd (`Restart=`) or by a container
 * engine (`--restart`). Nearly every probe finds such a program up, although it does not work. So
 * this checks the number of restarts that systemd or the container engine reports.
 */

import type {ProbeOutcome} from '../failover/types.ts';

/** A program is in a restart loop if it has had this many restarts within `loopMs`. */
const loopRestarts = 3;
const loopMs = 300_000;

interface Sample {
  readonly count: number;
  readonly atMs: number;
}

export class RestartLoops {
  /**
   * For each program: the reported numbers of restarts, each with the time when the number was
   * first seen. The oldest comes first.
   */
  readonly #seen = new Map<string, readonly Sample[]>();

  /**
   * Returns the result of a probe. If the program is in a restart loop, the result is marked as
   * impaired.
   */
  judge(program: string, count: number, outcome: ProbeOutcome, nowMs: number): ProbeOutcome {
    const known = this.#seen.get(program) ?? [];
    // If the number of restarts is lower than before, somebody has reset the counter, for example
    // by creating the container again. Then the earlier numbers do not count.
    const same = (known.at(-1)?.count ?? 0) > count ? [] : known;
    const samples = same.at(-1)?.count === count ? same : [...same, {count, atMs: nowMs}];
    // Keep the newest sample from before the time window too. It is the baseline from which the
    // restarts in the window are counted.
    const from = samples.findLastIndex(({atMs}) => nowMs - atMs >= loopMs);
    const recent = samples.slice(Math.max(0, from)).slice(-loopRestarts - 1);
    this.#seen.set(program, recent);
    const restarts = count - recent[0]!.count;
    if (outcome.state !== 'up' || restarts < loopRestarts) return outcome;
    const often = `systemd or the container engine has restarted it ${restarts} times within 5 min`;
    const detail = `${outcome.detail}; ${often}`;
    return {...outcome, impaired: true, detail};
  }
}
