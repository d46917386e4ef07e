/**
 * Watches the configuration files, so that a bad edit is noticed before the daemon next starts.
 * There are two kinds of checks, and neither blocks the event loop:
 * - The quick check follows each listing of the directory, and uses stat(2) for other paths.
 * - The full check runs after a change, and parses all files in a separate process.
 */

import {stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {mapBounded} from '../../base/host/bounded.ts';
import {settled} from '../../base/host/faults.ts';
import {judgeFiles, type Judged} from './judge-files.ts';
import type {DaemonOptions} from '../process/options.ts';
import {tickMs, type Item, type TreeWatch} from './tree.ts';

const soonMs = 1_000;
/** The pause after a full check that failed or timed out, ms. */
const failedPauseMs = 300_000;
/**
 * The maximum number of concurrent stat(2) calls. It is small, so that a hung file system can not
 * block all of Node's I/O threads.
 */
const parallelMax = 2;

export interface WatchPorts {
  readonly options: Pick<DaemonOptions, 'conf' | 'nodeName'>;
  readonly watch: TreeWatch;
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
   * the count changes while `look` is reading the files, `look` discards its result as stale.
   */
  #answers = 0;
  /** No check begins before this time of the monotonic clock. */
  #restMs = 0;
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
    this.#restMs = 0;
  }

  /**
   * Call this when a reload has failed because of the files. They are then checked again soon, even
   * if they have not changed.
   */
  askAgain(): void {
    this.told({paths: this.#paths}, 0);
    this.#ports.watch.next(soonMs);
  }

  close(): void {
    this.#closing.abort();
  }

  /** Call this after each regular listing. */
  async look(): Promise<void> {
    // Beside a check that is stuck on a hung file system, another would only block more threads.
    if (this.#isLooking || performance.now() < this.#restMs) return;
    const answers = this.#answers;
    const sinceMs = Date.now();
    this.#isLooking = true;
    const judged = await settled<Judged | string | null>(
      'reading the configuration files',
      async () => ((await this.#isChanged(sinceMs)) ? await this.#judge() : null),
      (why) => why,
    );
    this.#isLooking = false;
    // Discard a stale result: a full check or a reload has happened in the meantime.
    if (judged === null || answers !== this.#answers || this.#closing.signal.aborted) return;
    if (typeof judged === 'string') {
      this.#print = null;
      this.#restMs = performance.now() + failedPauseMs;
      this.#ports.failed(judged);
    } else {
      this.told(judged, sinceMs);
      this.#ports.judged(judged);
    }
  }

  async #isChanged(nowMs: number): Promise<boolean> {
    const before = this.#print;
    const listed = new Map([...this.#ports.watch.tree.values()].map((item) => [item.source, item]));
    const {print, changedMs} = await printOf(this.#paths, listed, nowMs);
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
  listed: ReadonlyMap<string, Item>,
  nowMs: number,
): Promise<{readonly print: string; readonly changedMs: number}> {
  const folders = new Set(paths.flatMap(above));
  for (const path of paths) folders.delete(path);
  let changedMs = 0;
  const noted = (stamp: string, atMs: number): string => {
    // A time in the future means that the clock was set back, and says nothing about the file.
    if (atMs <= nowMs) changedMs = Math.max(changedMs, atMs);
    return stamp;
  };
  const marks = await mapBounded([...paths, ...folders], parallelMax, async (path) => {
    const item = folders.has(path) ? undefined : listed.get(path);
    if (item !== undefined && item.kind !== 'link') return noted(item.stamp, item.changedMs!);
    try {
      const {ino, mode, uid, gid, size, mtimeMs, ctimeMs} = await stat(path);
      const who = `${ino} ${mode} ${uid} ${gid}`;
      // The size and the times of a parent folder also change with any unrelated file in it.
      return folders.has(path) ? who : noted(`${who} ${size} ${mtimeMs} ${ctimeMs}`, ctimeMs);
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
