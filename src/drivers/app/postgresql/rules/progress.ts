/**
 * Decides whether a long-running program, such as pg_rewind or pg_basebackup, is making progress.
 * Its output cannot tell, because several phases print nothing. The decision therefore rests on
 * what its processes do, and on what it is known to be waiting for.
 */

/** One observation of a program and its child processes. */
export interface Sample {
  /** Counters, such as bytes read and written. Any change counts as progress. */
  readonly counters: string;
  readonly cpuMs: number;
  /**
   * Names the work that the program is waiting for, such as a checkpoint, or is null. Such work
   * cannot be measured and would delay a new attempt too, so the program is not abandoned.
   */
  readonly awaited: string | null;
}

/** A process that only wakes up for its timers uses less CPU time than this. */
const cpuMsMin = 250;

export class Progress {
  readonly #patienceMs: number;
  #last: Sample | null = null;
  #movedMs: number;
  #busyMs: number;

  constructor(nowMs: number, patienceMs: number) {
    this.#patienceMs = patienceMs;
    this.#movedMs = this.#busyMs = nowMs;
  }

  /** Takes an observation. It is null if nothing could be measured, which proves no standstill. */
  note(nowMs: number, sample: Sample | null): void {
    const last = this.#last;
    const hasMoved =
      sample === null ||
      sample.counters !== last?.counters ||
      Math.abs(sample.cpuMs - last.cpuMs) >= cpuMsMin;
    if (hasMoved) [this.#last, this.#movedMs] = [sample, nowMs];
    if (hasMoved || sample.awaited !== null) this.#busyMs = nowMs;
  }

  /** Returns for how long nothing has moved. */
  stillMs(nowMs: number): number {
    return nowMs - this.#movedMs;
  }

  /** Returns the time that is left until the program counts as stuck. */
  leftMs(nowMs: number): number {
    return Math.max(0, this.#busyMs + this.#patienceMs - nowMs);
  }
}
