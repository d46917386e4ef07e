/**
 * Records the actions of this daemon on disk, so that after a restart the daemon can find actions
 * that are still running. An action gets one line before its process is spawned, one with the pid,
 * and one when it has finished. Without the last line, the action may still be running. The file
 * needs no fsync, because no recorded process survives a power failure.
 */

import {randomUUID} from 'node:crypto';
import {mkdir, open, unlink, type FileHandle} from 'node:fs/promises';
import {join} from 'node:path';
import {foundIn, readActionLines} from './action-lines.ts';
import type {ActionFacts, ActionLine, FoundAction} from './action-lines.ts';
import {startedOf} from './process-table.ts';
import {Deadline} from '../os/deadline.ts';

/** Every process of an action gets this variable with the id of the action. */
export const markName = 'HA_ACTION_ID';

/** One action of this daemon. */
export interface ActionRecord {
  readonly mark: string;
  spawned(pid: number): void;
  /**
   * Call this when the action has ended, even if programs that it was meant to start are still
   * running.
   */
  ended(): void;
}

/**
 * The size limit of the file. At this size it is compacted: a new file is written with only the
 * unfinished actions.
 */
const fileBytesMax = 1_024 * 1_024;
/**
 * If an action runs longer than this many ms, the start time of its process is recorded next to its
 * pid. This lets a restarted daemon notice that another process has reused the pid.
 */
const datedAfterMs = 1_000;

interface OpenFile {
  readonly path: string;
  readonly handle: FileHandle;
  bytes: number;
}

export class ActionRecords {
  readonly #directory: string;
  readonly #bootId: string;
  readonly #fileBytesMax: number;
  /** The data about each action that has not ended. */
  readonly #open = new Map<string, ActionLine>();
  #file: OpenFile | null = null;
  #waiting = '';
  /** The scheduled write of `#waiting`. Null if none is scheduled. */
  #next: Promise<boolean> | null = null;
  /**
   * The last write in the queue. Writes run one at a time, so that a hung disk blocks only one
   * thread.
   */
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(directory: string, bootId: string, bytesMax: number) {
    this.#directory = directory;
    this.#bootId = bootId;
    this.#fileBytesMax = bytesMax;
  }

  /**
   * Opens the action records in `directory`, and removes those from before the last boot. `found`
   * lists the actions that the previous daemon began but did not record as ended. If a file
   * operation fails, the promise rejects with that error.
   */
  static async open(
    directory: string,
    bootId: string,
    bytesMax = fileBytesMax,
  ): Promise<{readonly records: ActionRecords; readonly found: readonly FoundAction[]}> {
    await mkdir(directory, {recursive: true, mode: 0o700});
    const records = new ActionRecords(directory, bootId, bytesMax);
    const {names, lines} = await readActionLines(directory);
    const found: FoundAction[] = [];
    for (const line of lines.values()) {
      const action = foundIn(line, bootId);
      if (action === null) continue;
      found.push(action);
      records.#open.set(line.id, line);
    }
    await records.#renew();
    for (const name of names) await unlink(join(directory, name));
    return {records, found};
  }

  /**
   * Records an action before its process is spawned. Returns null if the write fails or takes
   * longer than `boundMs`. A restarted daemon might then not find the process, so the caller must
   * not run a start or a task. A stop is run even without a record.
   */
  async begin(facts: ActionFacts, boundMs: number): Promise<ActionRecord | null> {
    const mark = randomUUID();
    let dating: NodeJS.Timeout | undefined;
    const record: ActionRecord = {
      mark,
      spawned: (pid) => {
        this.#add({id: mark, pid});
        // For a long action, also record the start time of its process. This lets a restarted
        // daemon detect that the pid has been reused.
        dating = setTimeout(() => {
          void startedOf(pid).then((started) => this.#add({id: mark, pid, started}));
        }, datedAfterMs);
        dating.unref();
      },
      ended: () => {
        clearTimeout(dating);
        this.forget(mark);
      },
    };
    const line = {id: mark, bootId: this.#bootId, ...facts};
    this.#open.set(mark, line);
    if (await Deadline.in(boundMs).race(this.#write(line), false)) return record;
    record.ended();
    return null;
  }

  /** Records that an action has ended. It may also be an action of the previous daemon. */
  forget(id: string): void {
    this.#open.delete(id);
    void this.#write({id, ended: true});
  }

  /** Resolves when all writes that were requested so far have succeeded or failed. */
  async idle(): Promise<void> {
    await this.#turn;
  }

  async close(): Promise<void> {
    await this.#turn;
    await this.#file?.handle.close();
    this.#file = null;
  }

  /** Adds data to an action that has not ended. */
  #add(line: ActionLine): void {
    const known = this.#open.get(line.id);
    if (known === undefined) return;
    this.#open.set(line.id, {...known, ...line});
    void this.#write(line);
  }

  /**
   * Writes a line, together with others that are waiting. Resolves with true if the write
   * succeeded.
   */
  #write(line: ActionLine): Promise<boolean> {
    this.#waiting += textOf(line);
    if (this.#next === null) {
      this.#next = this.#turn.then(() => this.#flush());
      this.#turn = this.#next;
    }
    return this.#next;
  }

  async #flush(): Promise<boolean> {
    const bytes = Buffer.from(this.#waiting);
    this.#waiting = '';
    this.#next = null;
    const file = this.#file;
    try {
      if (file === null) return false;
      if (file.bytes + bytes.length > this.#fileBytesMax) await this.#renew();
      else await append(file, bytes);
      return true;
    } catch {
      return false; // The disk is full, read-only or missing. The journal reports this.
    }
  }

  /**
   * Compacts the records: writes the unfinished actions to a new file, and only then removes the
   * old file. A crash in between leaves duplicate lines, which do no harm.
   */
  async #renew(): Promise<void> {
    const bytes = Buffer.from([...this.#open.values()].map(textOf).join(''));
    const path = join(this.#directory, randomUUID());
    const file = {path, handle: await open(path, 'wx', 0o600), bytes: 0};
    try {
      await append(file, bytes);
    } catch (error) {
      await file.handle.close();
      await unlink(path);
      throw error;
    }
    const former = this.#file;
    this.#file = file;
    if (former === null) return;
    await former.handle.close();
    await unlink(former.path);
  }
}

function textOf(line: ActionLine): string {
  return `${JSON.stringify(line)}\n`;
}

/**
 * Appends to the file. If a write fails half way, the next write overwrites the incomplete data.
 */
async function append(file: OpenFile, bytes: Buffer): Promise<void> {
  const {bytesWritten} = await file.handle.write(bytes, 0, bytes.length, file.bytes);
  if (bytesWritten < bytes.length)
    throw new Error(`only ${bytesWritten} of ${bytes.length} bytes were written`);
  file.bytes += bytes.length;
}
