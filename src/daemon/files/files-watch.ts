/**
 * Watches the configuration files, so that a bad edit is noticed before the daemon next starts.
 * There are two kinds of checks, and neither blocks the event loop:
 * - The quick check runs periodically, and uses stat(2) to detect changes.
 * - The full check runs after a change, and parses all files in a separate process.
 */

import {stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {mapBounded} from '../../config/io/bounded.ts';
import {settled} from '../../base/host/faults.ts';
import {judgeFiles, type Judged} from './judge-files.ts';
import type {DaemonOptions} from '../process/options.ts';

/**
 * The minimum pause between two quick checks, ms. With many files the pause is longer:
 * `pauseMsPerFile` for each file.
 */
const pauseMs = 5_000;
const pauseMsPerFile = 20;
const soonMs = 1_000;
/** The pause after a full check that failed or timed out, ms. */
const failedPauseMs = 300_000;
/**
 * The maximum number of concurrent stat(2) calls. It is small, so that a hung file system can not
 * block all of Node's I/O threads.
 */
const parallelMax = 2;
/**
 * How far a file's time stamp can lag behind the real time of the change, ms. The kernel stamps a
 * file with the time of its last timer tick. So a file that changed just after a check began can
 * look older than the check.
 */
const tickMs = 20;

export interface WatchPorts {
  readonly options: Pick<DaemonOptions, 'conf' | 'nodeName'>;
  readonly cluster: () => string;
  readonly judged: (judged: Judged) => void;
  readonly failed: (why: string) => void;
}

export class FilesWatch {
  readonly #ports: WatchPorts;
  #paths: readonly string[] = [];
  /** When the last full check began to read the files, ms since 1970. */
  #judgedMs = 0;
  /**
   * A fingerprint of the files from the last quick check. Null if there was no quick check since
   * the last full check.
   */
  #print: string | null = null;
  /**
   * Counts the calls of `told` (a full check of the files) and `askAgain` (a refused reload). If
   * the count changes while `#look` is reading the files, `#look` discards its result as stale.
   */
  #answers = 0;
  #timer: NodeJS.Timeout | null = null;
  /** True while a check runs. If a file system hangs, it may never end. */
  #isLooking = false;
  readonly #closing = new AbortController();

  constructor(ports: WatchPorts) {
    this.#ports = ports;
  }

  /**
   * Call this after a full check of the files. `sinceMs` is the time when the check began to read
   * the files.
   */
  told({paths}: Pick<Judged, 'paths'>, sinceMs: number): void {
    this.#answers += 1;
    this.#paths = paths;
    this.#judgedMs = sinceMs;
    this.#print = null;
    this.#plan();
  }

  /**
   * Call this when a reload has failed because of the files. They are then checked again soon, even
   * if they have not changed.
   */
  askAgain(): void {
    this.#answers += 1;
    this.#judgedMs = 0;
    this.#print = null;
    this.#plan(soonMs);
  }

  close(): void {
    this.#closing.abort();
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #plan(afterMs = Math.max(pauseMs, this.#paths.length * pauseMsPerFile)): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#closing.signal.aborted) return;
    this.#timer = setTimeout(() => {
      // The previous check is still stuck, perhaps on a hung file system. Starting another would
      // only block more I/O threads.
      if (this.#isLooking) {
        this.#plan();
        return;
      }
      // Schedule the next check first, so that watching continues even if this check throws.
      this.#plan(failedPauseMs);
      void this.#look();
    }, afterMs).unref();
  }

  async #look(): Promise<void> {
    const answers = this.#answers;
    const sinceMs = Date.now();
    this.#isLooking = true;
    const judged = await settled<Judged | string | null>(
      'reading the configuration files',
      async () => ((await this.#isChanged(sinceMs)) ? await this.#judge() : null),
      (why) => why,
    );
    this.#isLooking = false;
    // Discard a stale result: a full check or a reload has happened in the meantime, and has
    // already scheduled the next check.
    if (answers !== this.#answers || this.#closing.signal.aborted) return;
    if (judged === null) this.#plan();
    else if (typeof judged === 'string') {
      this.#print = null;
      this.#ports.failed(judged);
      this.#plan(failedPauseMs);
    } else {
      this.told(judged, sinceMs);
      this.#ports.judged(judged);
    }
  }

  async #isChanged(nowMs: number): Promise<boolean> {
    const before = this.#print;
    const {print, changedMs} = await printOf(this.#paths, nowMs);
    this.#print = print;
    return before === null ? changedMs > this.#judgedMs - tickMs : print !== before;
  }

  #judge(): Promise<Judged> {
    return judgeFiles(this.#ports.options, this.#ports.cluster(), this.#closing.signal);
  }
}

/** Returns a fingerprint that changes when a file changes, and the time of the newest change. */
async function printOf(
  paths: readonly string[],
  nowMs: number,
): Promise<{readonly print: string; readonly changedMs: number}> {
  const folders = new Set(paths.flatMap(above));
  for (const path of paths) folders.delete(path);
  let changedMs = 0;
  const marks = await mapBounded([...paths, ...folders], parallelMax, async (path) => {
    try {
      const {ino, mode, uid, gid, size, mtimeMs, ctimeMs} = await stat(path);
      const who = `${ino} ${mode} ${uid} ${gid}`;
      // For a parent folder, use only the inode, the mode and the owner. A folder's size and time
      // stamps also change when an unrelated file in it is created or removed.
      if (folders.has(path)) return who;
      // Ignore a timestamp in the future. It means that the clock was set back, and says nothing
      // about when the file changed.
      if (ctimeMs <= nowMs) changedMs = Math.max(changedMs, ctimeMs);
      return `${who} ${size} ${mtimeMs} ${ctimeMs}`;
    } catch (error) {
      return String((error as NodeJS.ErrnoException).code);
    }
  });
  return {print: marks.join('\n'), changedMs};
}

function above(path: string): readonly string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...above(folder)];
}
