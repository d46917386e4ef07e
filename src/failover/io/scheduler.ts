/**
 * Runs tasks and scheduled data transfers when they are due. The schedule is checked at least once
 * a minute, because the clock may have been changed. Right before each run, `heldBack` says whether
 * the task must wait.
 */

import {attempt, settled} from '../../base/host/faults.ts';
import {nextRun} from '../../base/common/schedule/next-run.ts';
import type {Schedule, WallClock} from '../../base/common/schedule/types.ts';
import type {RunHistory} from './run-history.ts';

export interface Job {
  /** `SERVICE/RID`. It identifies the task on all nodes. */
  readonly id: string;
  readonly schedule: Schedule;
}

export interface RunEnd {
  readonly ok: boolean;
  /** A message that describes the result. */
  readonly detail: string;
}

export interface SchedulerPorts<One extends Job> {
  readonly clock: WallClock;
  /** Returns the current time, in ms since 1970. */
  readonly wallMs: () => number;
  /** This node's name. Schedules with `~` use it to pick a different run time on each node. */
  readonly node: string;
  readonly history: RunHistory;
  /** Returns the tasks that may run on this node now. */
  readonly jobs: () => readonly One[];
  /**
   * Runs the task. Resolves when the task has ended, and never rejects. `begunMs` identifies the
   * run in the history.
   */
  readonly begin: (job: One, begunMs: number) => Promise<RunEnd>;
  /** Returns why the task must wait now, although it is due. Null if it may begin. */
  readonly heldBack?: (job: One) => string | null;
  /**
   * Called when a task could not begin within its time window. This run is skipped. `dueMs`: when
   * the run was due, ms since 1970.
   */
  readonly missed: (job: One, dueMs: number) => void;
  readonly parallelMax: number;
}

/** The longest time between two checks, ms. */
const sleepMsMax = 60_000;
/** How soon a task that must wait is checked again, ms. */
const heldMs = 5_000;
/** A task may start up to this many ms after it was due, even if its time window has ended. */
const lateMsMax = 60_000;
/**
 * The record of a task's last run is ignored if it lies more than this many ms in the future. The
 * clock must have been wrong when the record was made.
 */
const aheadMsMax = 3_600_000;

export class Scheduler<One extends Job = Job> {
  readonly #ports: SchedulerPorts<One>;
  readonly #running = new Map<string, Promise<RunEnd>>();
  /**
   * For each task, the earliest time at which its next run can be due, ms since 1970. Runs that
   * were due earlier are skipped.
   */
  readonly #sinceMs = new Map<string, number>();
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(ports: SchedulerPorts<One>) {
    this.#ports = ports;
  }

  /**
   * Starts the tasks that are due, and sets the timer for the next check. Call this after a change:
   * a service has started or stopped, the configuration has changed, or a run has ended.
   */
  refresh(): void {
    if (this.#isClosed) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    const nowMs = this.#ports.wallMs();
    const nextMs = attempt(
      'starting tasks that are due',
      () => this.#beginDue(nowMs),
      () => nowMs + sleepMsMax,
    );
    this.#timer = setTimeout(() => this.refresh(), Math.max(1, nextMs - nowMs));
    this.#timer.unref();
  }

  /** Starts the tasks that are due. Returns when to check again, ms since 1970. */
  #beginDue(nowMs: number): number {
    const list = this.#ports.jobs();
    this.#forgetAllBut(list);
    let nextMs = nowMs + sleepMsMax;
    for (const job of list) {
      if (this.#running.has(job.id)) continue;
      const dueMs = this.#dueMs(job, nowMs);
      if (dueMs === null) continue;
      if (dueMs > nowMs) nextMs = Math.min(nextMs, dueMs);
      else if (this.#isOver(job, dueMs, nowMs)) this.#miss(job, dueMs, nowMs);
      else if (this.#isHeld(job)) nextMs = Math.min(nextMs, nowMs + heldMs);
      else if (this.#running.size < this.#ports.parallelMax) void this.#begin(job, nowMs);
    }
    return nextMs;
  }

  /**
   * Runs the task at once, whatever its schedule says, and records the run. Do not call this while
   * the task is running.
   */
  async runNow(job: One): Promise<RunEnd> {
    const end = this.#begin(job, this.#ports.wallMs());
    this.refresh();
    return end;
  }

  /** Returns when the task will run next, ms since 1970. Null if never. */
  nextOf(job: One): number | null {
    const nowMs = this.#ports.wallMs();
    return this.#nextMs(job, nowMs, nowMs);
  }

  isRunning(id: string): boolean {
    return this.#running.has(id);
  }

  /** Starts no more tasks. Resolves when the running ones have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    await Promise.all(this.#running.values());
  }

  #dueMs(job: One, nowMs: number): number | null {
    const sinceMs = Math.min(this.#sinceMs.get(job.id) ?? nowMs, nowMs);
    this.#sinceMs.set(job.id, sinceMs);
    return this.#nextMs(job, sinceMs, nowMs);
  }

  #isHeld(job: One): boolean {
    return (this.#ports.heldBack?.(job) ?? null) !== null;
  }

  #isOver(job: One, dueMs: number, nowMs: number): boolean {
    return nowMs - dueMs > lateMsMax && this.#nextMs(job, nowMs, nowMs) !== nowMs;
  }

  #miss(job: One, dueMs: number, nowMs: number): void {
    this.#sinceMs.set(job.id, nowMs);
    this.#ports.missed(job, dueMs);
  }

  #nextMs({id, schedule}: Job, fromMs: number, nowMs: number): number | null {
    const {clock, node, history} = this.#ports;
    const begunMs = history.lastOf(id)?.begunMs ?? null;
    // If the clock was set back by days, the recorded time of the last run is in the future. The
    // task must not wait until then, so the recorded time is ignored.
    const lastMs = begunMs !== null && begunMs > nowMs + aheadMsMax ? null : begunMs;
    return nextRun(schedule, {
      clock,
      fromMs,
      lastMs,
      spread: `${node} ${id}`,
    });
  }

  #begin(job: One, nowMs: number): Promise<RunEnd> {
    const {history, wallMs, begin} = this.#ports;
    // Overwrite the previous record unconditionally. If the clock was set back, that record has a
    // later time, and `history.note` would keep it.
    history.renew(job.id, {begunMs: nowMs, endedMs: null, ok: null, detail: 'begun'});
    this.#sinceMs.set(job.id, nowMs);
    const ended = settled<RunEnd>(
      job.id,
      () => begin(job, nowMs),
      (detail) => ({ok: false, detail}),
    );
    const run = ended.then((end) => {
      history.note(job.id, {begunMs: nowMs, endedMs: wallMs(), ...end});
      this.#running.delete(job.id);
      this.refresh();
      return end;
    });
    this.#running.set(job.id, run);
    return run;
  }

  #forgetAllBut(jobs: readonly Job[]): void {
    const ids = new Set(jobs.map(({id}) => id));
    for (const id of this.#sinceMs.keys()) if (!ids.has(id)) this.#sinceMs.delete(id);
  }
}
