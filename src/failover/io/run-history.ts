/**
 * Stores in a file when each task last ran, so that a restarted daemon does not run a daily task
 * again on the same day. If the file is lost, each task may run once more.
 */

import {join} from 'node:path';
import {lastOkMs} from '../../base/common/schedule/last-ok.ts';
import type {JobRun} from '../../base/common/schedule/types.ts';
import {newKey, type NewNames} from '../../base/common/new-names.ts';
import {SavedMap} from '../../base/host/saved-map.ts';
import {anyText, fits, flag, number, object, optional, orNull} from '../../base/common/fields.ts';

export const historyFileName = 'schedule.json';
/** Maximum number of tasks in the file. If there are more, the oldest records are removed. */
const jobsMax = 4_096;
const detailCharsMax = 200;

export class RunHistory {
  readonly #runs: SavedMap<JobRun>;
  /** The result that preceded a run which has not ended, by task. It is not saved. */
  readonly #earlier = new Map<string, JobRun>();
  /** A run that began before a rename ends under the old name. */
  #names: NewNames = new Map();

  constructor(directory: string, fileName: string = historyFileName) {
    const read = (run: unknown): JobRun | null => (isRun(run) ? run : null);
    this.#runs = new SavedMap(join(directory, fileName), {most: jobsMax, read});
  }

  load(): Promise<void> {
    return this.#runs.load();
  }

  lastOf(job: string): JobRun | null {
    return this.#runs.get(job) ?? null;
  }

  /** Returns the last run whose result is known. While a task is running, that is the one before. */
  lastResultOf(job: string): JobRun | null {
    const last = this.lastOf(job);
    return last?.ok === null ? (this.#earlier.get(job) ?? null) : last;
  }

  /**
   * Records a run that this node or a peer reports. The report is ignored if a later run of the
   * task is already recorded. A report that a run has begun is also ignored if that run's result is
   * already recorded.
   */
  note(key: string, run: JobRun): void {
    const job = newKey(key, this.#names);
    const known = this.#runs.get(job);
    const isOld =
      known !== undefined &&
      (known.begunMs > run.begunMs || (known.begunMs === run.begunMs && run.endedMs === null));
    const okMs = Math.max(lastOkMs(known) ?? -1, lastOkMs(run) ?? -1);
    if (isOld && okMs === (lastOkMs(known) ?? -1)) return;
    const last = isOld ? known : run;
    if (last.ok !== null) this.#earlier.delete(job);
    else if (known !== undefined && known.ok !== null) this.#earlier.set(job, known);
    const before = last.ok !== true && okMs >= 0 && {okMs};
    void this.#runs.keep(job, {...last, ...before, detail: last.detail.slice(0, detailCharsMax)});
  }

  /**
   * Records a run on this node. This always replaces the task's previous record, even if that
   * record has a later time because the clock was set back.
   */
  renew(job: string, run: JobRun): void {
    const okMs = lastOkMs(this.#runs.get(job));
    const result = this.lastResultOf(job);
    if (result !== null) this.#earlier.set(job, result);
    this.#runs.delete(job);
    this.note(job, okMs === null ? run : {...run, okMs: Math.min(okMs, run.begunMs)});
  }

  rename(names: NewNames): void {
    this.#names = names;
    void this.#runs.rename(names);
  }

  close(): Promise<void> {
    return this.#runs.close();
  }
}

/** Checks an entry of the file, because another version of the daemon may have written it. */
const isRun = fits<JobRun>(
  object({
    begunMs: number,
    endedMs: orNull(number),
    ok: orNull(flag),
    detail: anyText,
    okMs: optional(number),
  }),
);
