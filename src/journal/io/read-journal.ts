/**
 * Finds the newest records that match a query. The search begins at the end of the journal. `ha
 * events` and `ha history` use this, even if no daemon runs.
 */

import {stat} from 'node:fs/promises';
import {basename} from 'node:path';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {isEnded, parseLine} from '../chain.ts';
import {concerns} from '../concerns.ts';
import type {JournalRecord} from '../types.ts';
import {listParts, type JournalPart} from './journal-directory.ts';
import {readBackward} from './read-backward.ts';
import {storageError} from './storage-error.ts';

/** Maximum number of records that one read returns, even if the query asks for more. */
export const tailRecordsMax = limits.running.events.most;

export interface TailQuery {
  /** Only records with a higher sequence number than this. 0 for all records. */
  readonly sinceSeq: number;
  /** Only records that concern this service. Null for all. */
  readonly service: string | null;
  /** Only records of these types. Absent for all. */
  readonly kinds?: readonly string[];
  /**
   * Maximum number of records in the result, 1 to `tailRecordsMax`. If more records match, the
   * newest ones are returned.
   */
  readonly limit: number;
}

export interface Tail {
  /** Oldest first. */
  readonly records: readonly JournalRecord[];
  /** The number of lines that are not valid records. */
  readonly corruptCount: number;
}

/**
 * Reads the journal in `directory`, or a single journal file. If it does not exist yet, the result
 * is empty.
 */
export async function readJournal(directory: string, query: TailQuery): Promise<Result<Tail>> {
  const search = new Search(query);
  try {
    const parts = await partsAt(directory);
    for (const part of parts.toReversed()) {
      await searchPart(part, search);
      if (search.done || part.firstSeq <= query.sinceSeq + 1) break;
    }
  } catch (cause) {
    if (!isMissing(cause)) return err(storageError('read', directory, cause));
  }
  return ok(search.tail());
}

/**
 * If `path` is a directory, returns the journal files in it. If `path` is a file, such as a copy of
 * a journal file, returns just that file, whatever its name.
 */
async function partsAt(path: string): Promise<readonly JournalPart[]> {
  const isFile = (await stat(path)).isFile();
  return isFile ? [{path, name: basename(path), firstSeq: 0}] : listParts(path);
}

async function searchPart(part: JournalPart, search: Search): Promise<void> {
  for await (const piece of readBackward(part.path)) {
    for (const line of piece.lines) search.take(line);
    if (search.done) return;
  }
}

/** Collects the records that match the query. Pass the lines to `take` newest first. */
class Search {
  readonly #query: TailQuery;
  readonly #limit: number;
  readonly #found: JournalRecord[] = [];
  readonly #needle: string | null;
  #corruptCount = 0;
  #passed = false;

  constructor(query: TailQuery) {
    this.#query = query;
    this.#limit = Math.min(query.limit, tailRecordsMax);
    this.#needle = query.service === null ? null : JSON.stringify(query.service);
  }

  get done(): boolean {
    return this.#passed || this.#found.length >= this.#limit;
  }

  take(line: string): void {
    if (this.done) return;
    // For speed, do not parse a line that does not contain the name of the requested service. Most
    // lines of a long journal are about other services.
    if (this.#needle !== null && !line.includes(this.#needle)) {
      // Still count a truncated line as corrupt: the service name may have been in the lost part.
      if (!isEnded(line)) this.#corruptCount += 1;
      return;
    }
    const record = parseLine(line);
    if (record === null) {
      this.#corruptCount += 1;
      return;
    }
    this.#passed = record.seq <= this.#query.sinceSeq;
    if (this.#passed) return;
    const {service, kinds} = this.#query;
    if (service !== null && !concerns(record, service)) return;
    if (kinds === undefined || kinds.includes(record.kind)) this.#found.push(record);
  }

  tail(): Tail {
    return {records: this.#found.toReversed(), corruptCount: this.#corruptCount};
  }
}

function isMissing(cause: unknown): boolean {
  return cause instanceof Error && 'code' in cause && cause.code === 'ENOENT';
}
