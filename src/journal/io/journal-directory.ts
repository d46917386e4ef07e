/**
 * The files of a journal are named `journal-NUMBER.jsonl`, where NUMBER is the sequence number of
 * the file's first record. So sorting by name gives chronological order, and no file is ever
 * renamed.
 */

import {hash} from 'node:crypto';
import {readdir} from 'node:fs/promises';
import {join} from 'node:path';

export interface JournalPart {
  readonly path: string;
  readonly name: string;
  readonly firstSeq: number;
}

const namePattern = /^journal-(\d{12})\.jsonl$/;

export function partName(firstSeq: number): string {
  return `journal-${String(firstSeq).padStart(12, '0')}.jsonl`;
}

/** Lists the files, the oldest first. Throws the errors of readdir. */
export async function listParts(directory: string): Promise<readonly JournalPart[]> {
  const parts: JournalPart[] = [];
  for (const name of await readdir(directory)) {
    const match = namePattern.exec(name);
    if (match === null) continue;
    parts.push({path: join(directory, name), name, firstSeq: Number(match[1])});
  }
  return parts.sort((left, right) => left.firstSeq - right.firstSeq);
}

/** The checksum in the journal: the first 16 hexadecimal digits of SHA-256. */
export function sha256Text(text: string): string {
  return hash('sha256', text, 'hex').slice(0, 16);
}
