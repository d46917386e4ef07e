/**
 * A child process that searches the journal for the daemon (`journal-reader.ts`). Its argument is
 * the journal's directory. It answers a line with one piece of a result, and ends with its input.
 */

import {createInterface} from 'node:readline';
import {collectGarbage} from '../../base/host/collect-garbage.ts';
import {readJournal, type TailQuery} from '../../journal/io/read-journal.ts';
import type {JournalRecord} from '../../journal/types.ts';

process.title = 'ha-history';

/** `query` begins a read, `next` asks for its next piece, and `drop` ends it without an answer. */
export interface ReaderOrder {
  readonly id: number;
  readonly step: {readonly query: TailQuery} | 'next' | 'drop';
}

/** The line of a piece is the id of its read, a blank, and this as JSON. */
export type ReaderPiece =
  | {readonly error: string}
  | {
      readonly records: readonly JournalRecord[];
      readonly isLast: boolean;
      readonly corruptCount: number;
    };

/** The daemon handles a piece in one go. It ends with the record that reaches this size. */
const pieceChars = 96 * 1_024;

/** The records that each read has not sent yet, as JSON, newest first. */
const reads = new Map<number, {readonly left: string[]; readonly corruptCount: number}>();

async function begin(id: number, query: TailQuery): Promise<void> {
  const tail = await readJournal(process.argv[2]!, query);
  if (!tail.ok) {
    process.stdout.write(`${id} ${JSON.stringify({error: tail.error.message})}\n`);
    return;
  }
  const {records, corruptCount} = tail.value;
  reads.set(id, {left: records.map((one) => JSON.stringify(one)).toReversed(), corruptCount});
  sendPiece(id);
}

function sendPiece(id: number): void {
  const {left, corruptCount} = reads.get(id) ?? {left: [], corruptCount: 0};
  const records: string[] = [];
  for (let chars = 0; left.length > 0 && chars < pieceChars; chars += records.at(-1)!.length) {
    records.push(left.pop()!);
  }
  const rest = `"isLast":${left.length === 0},"corruptCount":${corruptCount}`;
  process.stdout.write(`${id} {"records":[${records.join(',')}],${rest}}\n`);
}

// One order after the other, so that only one search at a time takes memory.
for await (const line of createInterface({input: process.stdin})) {
  const {id, step} = JSON.parse(line) as ReaderOrder;
  if (step === 'drop') reads.delete(id);
  else if (step === 'next') sendPiece(id);
  else await begin(id, step.query);
  if (reads.size === 0) collectGarbage();
}
