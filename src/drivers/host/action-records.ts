/**
 * Records the actions of this daemon, so that the next daemon finds those that still run. Each
 * action gets a line before its process is created, one with the pid, and one at its end. If the
 * line for the end is missing, the action may still run. The data need not be synced to disk: after
 * a power failure, none of the recorded processes runs any more.
 */

import {randomUUID} from 'node:crypto';
import {mkdir, open, unlink, type FileHandle} from 'node:fs/promises';
import {join} from 'node:path';
import {foundIn, readActionLines} from './action-lines.ts';
import type {ActionFacts, ActionLine, FoundAction} from './action-lines.ts';
import {startedOf} from './process-table.ts';

/** Every process of an action gets this variable with the id of the action. */
export const markName = 'HA_ACTION_ID';

/** One action of this daemon. */
export interface ActionRecord {
  readonly mark: string;
  spawned(pid: number): void;
  /**
   * Call this when the action has ended. Programs that it started on purpose may continue to run.
   */
  ended(): void;
}

/**
 * If the file would become larger than this, a new one is written that has only the unfinished
 * actions.
 */
const fileBytesMax = 1_024 * 1_024;
/** If an action runs longer than this, the start time of its process is recorded too, ms. */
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
   * The latest write. Only one write runs at a time, because a disk that hangs must not block more
   * than one thread.
   */
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(directory: string, bootId: string, bytesMax: number) {
    this.#directory = directory;
    this.#bootId = bootId;
    this.#fileBytesMax = bytesMax;
  }

  /**
   * Opens the records. Returns the actions of the previous daemon whose end was not recorded, and
   * removes records from before the last boot. Rejects with the error of the file system.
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
   * Records an action before its process is created. Returns null if the write fails or takes
   * longer than `boundMs`. In that case only a stop may go ahead, because the next daemon might not
   * find the process.
   */
  async begin(facts: ActionFacts, boundMs: number): Promise<ActionRecord | null> {
    const mark = randomUUID();
    let dating: NodeJS.Timeout | undefined;
    const record: ActionRecord = {
      mark,
      spawned: (pid) => {
        this.#add({id: mark, pid});
        // If an action runs longer than `datedAfterMs`, the start time of its process is recorded
        // too. With this time, the next daemon can check whether the pid still belongs to the same
        // process.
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
    if (await within(this.#write(line), boundMs)) return record;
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
   * Begins a new file that has only the unfinished actions. The new file is complete before the old
   * one is removed. A line that is in both files does no harm.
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

async function within(work: Promise<boolean>, boundMs: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), boundMs);
  });
  const first = await Promise.race([work, late]);
  clearTimeout(timer);
  return first;
}
