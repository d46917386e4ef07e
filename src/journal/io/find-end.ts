/**
 * Finds the last record of an existing journal, and any damaged or incomplete lines after it. Only
 * the end of the journal is read, so that the daemon starts fast.
 */

import {chainOrigin, parseLine} from '../chain.ts';
import type {ChainPoint} from '../chain.ts';
import type {JournalRecord} from '../types.ts';
import type {JournalFault} from '../verify.ts';
import type {JournalPart} from './journal-directory.ts';
import {readBackward} from './read-backward.ts';

export interface JournalEnd {
  readonly point: ChainPoint;
  /**
   * The size in bytes of an incomplete line at the end of the newest file. This line must be
   * removed.
   */
  readonly tornBytes: number;
  readonly faults: readonly JournalFault[];
}

/**
 * Reads the journal backwards until it finds a valid record. `parts` lists the files, oldest first.
 * Throws if a file can not be read.
 */
export async function findEnd(parts: readonly JournalPart[]): Promise<JournalEnd> {
  const newest = parts.at(-1);
  let tornBytes = 0;
  let badCount = 0;
  for (const part of parts.toReversed()) {
    for await (const piece of readBackward(part.path)) {
      if (part === newest) tornBytes = piece.unfinishedBytes;
      const last = lastRecord(piece.lines);
      badCount += last.badCount;
      if (last.record === null) continue;
      // Skip one sequence number for each damaged line, because the line was probably a record.
      // `verifyText` expects one number per line too, and would otherwise report a gap.
      const point = {seq: last.record.seq + badCount, hash: last.record.hash};
      return {point, tornBytes, faults: faultsOf(point.seq, tornBytes, badCount)};
    }
  }
  const seq = (parts[0]?.firstSeq ?? chainOrigin.seq + 1) - 1 + badCount;
  return {point: {...chainOrigin, seq}, tornBytes, faults: faultsOf(seq, tornBytes, badCount)};
}

/**
 * Finds the newest valid record in `lines`, which are sorted newest first. `badCount` is the number
 * of damaged lines that were skipped to reach it.
 */
function lastRecord(lines: readonly string[]): {record: JournalRecord | null; badCount: number} {
  for (const [badCount, line] of lines.entries()) {
    const record = parseLine(line);
    if (record !== null) return {record, badCount};
  }
  return {record: null, badCount: lines.length};
}

function faultsOf(lastSeq: number, tornBytes: number, badCount: number): readonly JournalFault[] {
  const faults: JournalFault[] = [];
  if (badCount > 0) {
    const expectedSeq = lastSeq - badCount + 1;
    const text = `the last ${badCount} lines are damaged, starting at record ${expectedSeq}`;
    faults.push({kind: 'corrupt', line: 0, expectedSeq, text});
  }
  if (tornBytes > 0) {
    const text = `record ${lastSeq + 1} was incomplete: ${tornBytes} bytes removed`;
    faults.push({kind: 'torn', line: 0, expectedSeq: lastSeq + 1, text});
  }
  return faults;
}
