/**
 * Reads lines of the journal, and reports missing, changed and invalid ones. It never throws an
 * error, because a journal is often read after a crash.
 */

import {hashFits, parseLine, type ChainPoint, type HashText} from './chain.ts';
import type {JournalRecord} from './types.ts';

/**
 * `torn`: the last line is incomplete. `corrupt`: the line is not a record. `altered`: the checksum
 * of the line is wrong. `gap`: sequence numbers are missing or repeated.
 */
export type FaultKind = 'torn' | 'corrupt' | 'altered' | 'gap';

export interface JournalFault {
  readonly kind: FaultKind;
  /** The line number in the file, from 1. 0 if it is unknown. */
  readonly line: number;
  /** The sequence number that the record should have. Null if it is unknown. */
  readonly expectedSeq: number | null;
  /** The error message. */
  readonly text: string;
}

export interface JournalReading {
  readonly records: readonly JournalRecord[];
  readonly faults: readonly JournalFault[];
  /**
   * The last record's sequence number and checksum, which are needed to verify the next file. Null
   * if they are unknown.
   */
  readonly end: ChainPoint | null;
}

/**
 * Verifies the text of one journal file. Options:
 * - `start`: the sequence number and checksum of the last record in the previous file. If null, the
 *   first record is trusted.
 * - `last`: true for the newest file. An incomplete last line in that file is the result of a
 *   crash, and is reported as `torn`.
 */
export function verifyText(
  text: string,
  options: {
    readonly start: ChainPoint | null;
    readonly last: boolean;
    readonly hashText: HashText;
  },
): JournalReading {
  const state: State = {records: [], faults: [], point: options.start, anchored: true};
  let offset = 0;
  for (let line = 1; offset < text.length; line += 1) {
    const end = text.indexOf('\n', offset);
    if (end < 0) {
      state.faults.push(unfinished(line, state, options.last));
      break;
    }
    take(text.slice(offset, end), line, {state, hashText: options.hashText});
    offset = end + 1;
  }
  return {records: state.records, faults: state.faults, end: state.point};
}

interface State {
  readonly records: JournalRecord[];
  readonly faults: JournalFault[];
  point: ChainPoint | null;
  /**
   * True if the previous line's checksum is known, which is needed to verify the next line. False
   * after a damaged line.
   */
  anchored: boolean;
}

function take(
  line: string,
  number: number,
  context: {readonly state: State; readonly hashText: HashText},
): void {
  const {state, hashText} = context;
  const expectedSeq = state.point === null ? null : state.point.seq + 1;
  const record = parseLine(line);
  if (record === null) {
    const wanted = `record ${expectedSeq ?? '(unknown)'}`;
    const text = `${wanted} is damaged: its line (${line.length} characters) cannot be parsed`;
    state.faults.push({kind: 'corrupt', line: number, expectedSeq, text});
    if (state.point !== null) state.point = {...state.point, seq: state.point.seq + 1};
    state.anchored = false;
    return;
  }
  if (expectedSeq !== null && record.seq !== expectedSeq) {
    const text = `missing or repeated records: expected record ${expectedSeq}, found ${record.seq}`;
    state.faults.push({kind: 'gap', line: number, expectedSeq, text});
  } else if (state.point !== null && state.anchored) {
    const link = {previousHash: state.point.hash, hash: record.hash, hashText};
    if (!hashFits(line, link)) {
      const text =
        `record ${record.seq} was changed after it was written: its checksum ${record.hash} ` +
        'does not match';
      state.faults.push({kind: 'altered', line: number, expectedSeq, text});
    }
  }
  state.records.push(record);
  state.point = {seq: record.seq, hash: record.hash};
  state.anchored = true;
}

function unfinished(line: number, state: State, last: boolean): JournalFault {
  const expectedSeq = state.point === null ? null : state.point.seq + 1;
  return {
    kind: last ? 'torn' : 'corrupt',
    line,
    expectedSeq,
    text: `record ${expectedSeq ?? '(unknown)'} is incomplete`,
  };
}
