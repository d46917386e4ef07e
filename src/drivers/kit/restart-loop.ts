/**
 * Detects a program that is restarted again and again by systemd (`Restart=`) or by a container
 * engine (`--restart`). Nearly every probe finds such a program up, although it does not work. So
 * this checks the number of restarts that systemd or the container engine reports.
 */

import type {ProbeOutcome} from '../../failover/types.ts';

/** A program is in a restart loop if it has had this many restarts within `loopMs`. */
const loopRestarts = 3;
const loopMs = 300_000;

interface Sample {
  readonly count: number;
  readonly atMs: number;
}

export class RestartLoops {
  /**
   * For each program, the history of its restart counter, oldest first. A sample holds a counter
   * value and the time at which a probe first saw that value.
   */
  readonly #seen = new Map<string, readonly Sample[]>();

  /**
   * Returns the probe result `outcome`, marked as impaired if the program is in a restart loop.
   * `count` is the current value of the program's restart counter.
   */
  judge(program: string, count: number, outcome: ProbeOutcome, nowMs: number): ProbeOutcome {
    const known = this.#seen.get(program) ?? [];
    // Discard the history if the counter has gone down. This means that it was reset, for example
    // because the container was recreated.
    const same = (known.at(-1)?.count ?? 0) > count ? [] : known;
    const samples = same.at(-1)?.count === count ? same : [...same, {count, atMs: nowMs}];
    // Drop the samples that are older than `loopMs`, except the newest of them. That sample is the
    // baseline for counting the restarts within `loopMs`.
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
