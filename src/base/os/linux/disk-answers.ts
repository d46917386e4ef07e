/**
 * Checks whether a disk still answers, without reading from it. A read from a disk that hangs would
 * block a thread of the daemon until the disk works again.
 *
 * The kernel counts pending and completed I/O requests. If some are pending and none completes, the
 * disk hangs.
 */

import {readFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';

/**
 * The first pause between two reads of the I/O counters, ms. It is long enough for a busy, healthy
 * disk to complete a request. Each further pause is twice as long, up to `pauseMsMax`.
 */
const pauseMs = 20;
const pauseMsMax = 500;

interface Traffic {
  readonly underWay: number;
  /** The number of reads, writes, discards and flushes that have ended. */
  readonly ended: number;
}

/**
 * Returns false if I/O requests were pending and none completed within `deadlineMs`. Returns true
 * otherwise, including when the disk is idle or the kernel has no counters for it.
 */
export async function diskAnswers(numbers: string, deadlineMs: number): Promise<boolean> {
  const dueMs = performance.now() + deadlineMs;
  const first = await trafficOf(numbers);
  for (let waitMs = pauseMs, last = first; ; waitMs = Math.min(2 * waitMs, pauseMsMax)) {
    if (last === null || last.underWay === 0 || last.ended !== first?.ended) return true;
    const leftMs = dueMs - performance.now();
    if (leftMs <= 0) return false;
    await sleep(Math.min(waitMs, leftMs));
    last = await trafficOf(numbers);
  }
}

/**
 * Reads the counters of a disk (https://docs.kernel.org/block/stat.html). Null if they can not be
 * read.
 */
async function trafficOf(numbers: string): Promise<Traffic | null> {
  try {
    const folder = `/sys/dev/block/${numbers}`;
    const words = (await readFile(`${folder}/stat`, 'utf8')).trim().split(/\s+/).map(Number);
    const [reads = 0, , , , writes = 0, , , , underWay = 0, , , discards = 0, , , , flushes = 0] =
      words;
    return {underWay, ended: reads + writes + discards + flushes};
  } catch {
    return null; // The device does not exist any more, or there is no /sys.
  }
}
