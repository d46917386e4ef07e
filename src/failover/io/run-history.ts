/**
 * Stores in a file when each task last ran, so that a restarted daemon does not run a daily task
 * again on the same day. If the file is lost, each task may run once more.
 */

import {readFile, rename, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import type {JobRun} from '../../base/common/schedule/types.ts';
import {moveRecords, newKey, type NewNames} from '../../base/common/new-names.ts';

export const historyFileName = 'schedule.json';
/** Maximum number of tasks in the file. If there are more, the oldest records are removed. */
const jobsMax = 4_096;
const detailCharsMax = 200;

export class RunHistory {
  readonly #path: string;
  readonly #runs = new Map<string, JobRun>();
  #writing: Promise<void> = Promise.resolve();
  #isDirty = false;
  /** A run that began before a rename ends under the old name. */
  #names: NewNames = new Map();

  constructor(directory: string, fileName: string = historyFileName) {
    this.#path = join(directory, fileName);
  }

  /** Reads the file of an earlier daemon. A file that can not be read counts as empty. */
  async load(): Promise<void> {
    try {
      const data: unknown = JSON.parse(await readFile(this.#path, 'utf8'));
      if (typeof data !== 'object' || data === null) return;
      for (const [job, run] of Object.entries(data).slice(-jobsMax)) {
        if (isRun(run)) this.#runs.set(job, run);
      }
    } catch {
      // The file is missing or damaged. Each task then runs as if it had never run before.
    }
  }

  lastOf(job: string): JobRun | null {
    return this.#runs.get(job) ?? null;
  }

  /**
   * Records a run that this node or a peer reports. The report is ignored if a later run of the
   * task is already recorded. A report that a run has begun is also ignored if that run's result is
   * already recorded.
   */
  note(key: string, run: JobRun): void {
    const job = newKey(key, this.#names);
    const known = this.#runs.get(job);
    if (known !== undefined && known.begunMs > run.begunMs) return;
    if (known?.begunMs === run.begunMs && run.endedMs === null) return;
    this.#runs.delete(job);
    this.#runs.set(job, {...run, detail: run.detail.slice(0, detailCharsMax)});
    for (const oldest of this.#runs.keys()) {
      if (this.#runs.size <= jobsMax) break;
      this.#runs.delete(oldest);
    }
    this.#isDirty = true;
    this.#writing = this.#writing.then(() => this.#write());
  }

  /**
   * Records a run on this node. This always replaces the task's previous record, even if that
   * record has a later time because the clock was set back.
   */
  renew(job: string, run: JobRun): void {
    this.#runs.delete(job);
    this.note(job, run);
  }

  rename(names: NewNames): void {
    this.#names = names;
    if (!moveRecords(this.#runs, names)) return;
    this.#isDirty = true;
    this.#writing = this.#writing.then(() => this.#write());
  }

  async close(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    if (!this.#isDirty) return;
    this.#isDirty = false;
    const temporary = `${this.#path}.tmp`;
    try {
      const text = `${JSON.stringify(Object.fromEntries(this.#runs), null, 1)}\n`;
      await writeFile(temporary, text, {mode: 0o600});
      await rename(temporary, this.#path);
    } catch {
      // Ignore the error. The journal is on the same disk, so a disk fault also makes the journal's
      // writes fail, and the daemon reports those.
    }
  }
}

/** Checks an entry of the file, because another version of the daemon may have written it. */
function isRun(value: unknown): value is JobRun {
  const run = value as Partial<JobRun> | null;
  return (
    typeof run === 'object' &&
    run !== null &&
    Number.isFinite(run.begunMs) &&
    (run.endedMs === null || Number.isFinite(run.endedMs)) &&
    (run.ok === null || typeof run.ok === 'boolean') &&
    typeof run.detail === 'string'
  );
}
