/**
 * Writes the journal. A record is confirmed only after it has reached the disk. Records that arrive
 * together are written together. If a write fails, for example on a full disk, the next write first
 * removes the incomplete data. So the journal continues automatically once there is free space
 * again.
 */

import {constants} from 'node:fs';
import {mkdir, open, unlink, type FileHandle} from 'node:fs/promises';
import {join} from 'node:path';
import {syncDirectory} from '../../base/host/durable-file.ts';
import {apart} from '../../base/host/faults.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {linkRecord, chainOrigin, parseLine, type ChainPoint} from '../chain.ts';
import type {JournalEntry, JournalRecord} from '../types.ts';
import type {JournalFault} from '../verify.ts';
import {limits} from '../../base/common/limit-table.ts';
import {listParts, partName, sha256Text, type JournalPart} from './journal-directory.ts';
import {storageError} from './storage-error.ts';
import {readBackward} from './read-backward.ts';

interface JournalEnd {
  readonly point: ChainPoint;
  /**
   * The size in bytes of an incomplete line at the end of the newest file. This line must be
   * removed.
   */
  readonly tornBytes: number;
  readonly faults: readonly JournalFault[];
}

/**
 * Finds the last record of an existing journal, and any damaged or incomplete lines after it. Only
 * the end of the journal is read, so that the daemon starts fast.
 *
 * Reads the journal backwards until it finds a valid record. `parts` lists the files, oldest first.
 * Throws if a file can not be read.
 */
async function findEnd(parts: readonly JournalPart[]): Promise<JournalEnd> {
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

export interface JournalOptions {
  /** The directory is created with mode 0700 if it is missing. Its parent must exist. */
  readonly directory: string;
  /** This number grows with each start of the daemon. It is written into each record. */
  readonly incarnation: number;
  /**
   * Returns the wall clock time, ms since 1970. Used only for the timestamps in the records; no
   * decision depends on it.
   */
  readonly wallMs: () => number;
  /** When a file reaches this size, a new one begins. Default 8 MB. */
  readonly fileBytesMax?: number;
  /** The number of files that are kept, including the newest. Default 8. */
  readonly filesMax?: number;
}

export interface OpenedJournal {
  readonly journal: JournalFile;
  /** Faults that were found at the end of the existing journal. */
  readonly faults: readonly JournalFault[];
}

/**
 * Opens or creates the journal. If its last line is incomplete, the next write removes this line.
 */
export async function openJournal(options: JournalOptions): Promise<Result<OpenedJournal>> {
  try {
    await mkdir(options.directory, {mode: 0o700}).catch(ignore('EEXIST'));
    const parts = await listParts(options.directory);
    const end = await findEnd(parts);
    const journal = new JournalFile(options, parts, end.point);
    await journal.start(end.tornBytes);
    return ok({journal, faults: end.faults});
  } catch (cause) {
    return err(storageError('open the journal in', options.directory, cause));
  }
}

const {O_WRONLY, O_CREAT, O_NOFOLLOW} = constants;

export class JournalFile {
  readonly #options: JournalOptions;
  readonly #fileBytesMax: number;
  readonly #filesMax: number;
  readonly #listeners = new Set<(records: readonly JournalRecord[]) => void>();
  #parts: JournalPart[];
  #handle: FileHandle | null = null;
  #point: ChainPoint;
  /** The size of the newest file, counting only records that are safely on disk. */
  #goodBytes = 0;
  /** True if a failed write may have left partial data at the end of the newest file. */
  #doubtful = false;
  /**
   * True if the newest file may disappear after a power failure, because its directory was not
   * synced yet.
   */
  #nameDoubtful = false;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: JournalOptions, parts: readonly JournalPart[], point: ChainPoint) {
    this.#options = options;
    this.#fileBytesMax = options.fileBytesMax ?? 8 * 1_024 * 1_024;
    this.#filesMax = options.filesMax ?? limits.running.journalFiles.most;
    this.#parts = [...parts];
    this.#point = point;
  }

  get directory(): string {
    return this.#options.directory;
  }

  /** The sequence number of the last confirmed record. 0 if there is none. */
  get lastSeq(): number {
    return this.#point.seq;
  }

  /**
   * Calls the listener with each batch of records once the batch is on disk. Returns a function
   * that removes the listener.
   */
  onAppend(listener: (records: readonly JournalRecord[]) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Appends the entries atomically: all of them or none. Concurrent calls are queued. There is no
   * timeout, because a hanging write can not be cancelled; the caller must detect a hang itself.
   */
  append(entries: readonly JournalEntry[]): Promise<Result<readonly JournalRecord[]>> {
    const result = this.#turn.then(() => this.#append(entries));
    // Ignore the error in the queue, so that later writes still run. The caller of the failed write
    // still gets the error through `result`.
    this.#turn = result.catch(() => undefined);
    return result;
  }

  async close(): Promise<void> {
    await this.#turn;
    await this.#handle?.close();
    this.#handle = null;
  }

  /**
   * Opens the newest file for appending. Only `openJournal` calls this. Throws on file system
   * errors.
   */
  async start(tornBytes: number): Promise<void> {
    const newest = this.#parts.at(-1);
    if (newest === undefined) return;
    this.#handle = await open(newest.path, O_WRONLY | O_NOFOLLOW);
    this.#goodBytes = (await this.#handle.stat()).size - tornBytes;
    this.#doubtful = tornBytes > 0;
  }

  async #append(entries: readonly JournalEntry[]): Promise<Result<readonly JournalRecord[]>> {
    const records: JournalRecord[] = [];
    let point = this.#point;
    let text = '';
    const at = new Date(this.#options.wallMs()).toISOString();
    const stamp = {at, incarnation: this.#options.incarnation};
    for (const entry of entries) {
      const linked = linkRecord(point, entry, {stamp, hashText: sha256Text});
      records.push(linked.record);
      point = {seq: linked.record.seq, hash: linked.record.hash};
      text += `${linked.line}\n`;
    }
    try {
      await this.#write(Buffer.from(text));
    } catch (cause) {
      await this.#cutBack();
      return err(storageError('append to the journal in', this.#options.directory, cause));
    }
    this.#point = point;
    for (const listener of this.#listeners) {
      apart('reporting new records', () => listener(records));
    }
    return ok(records);
  }

  /** Truncates the partial data of a failed write immediately, so that readers do not see it. */
  async #cutBack(): Promise<void> {
    this.#doubtful = true;
    try {
      await this.#handle?.truncate(this.#goodBytes);
    } catch {
      // Ignore the error, which may have the same cause as the failed write. The next write retries
      // the truncation.
    }
  }

  async #write(bytes: Buffer): Promise<void> {
    const handle = await this.#writable();
    if (this.#doubtful) await handle.truncate(this.#goodBytes);
    let written = 0;
    while (written < bytes.length) {
      const position = this.#goodBytes + written;
      const result = await handle.write(bytes, written, bytes.length - written, position);
      written += result.bytesWritten;
    }
    await handle.datasync();
    if (this.#nameDoubtful) await syncDirectory(this.#options.directory);
    this.#nameDoubtful = false;
    this.#doubtful = false;
    this.#goodBytes += bytes.length;
  }

  /**
   * Returns the file to append to, and starts a new one if the current file is full. Old files are
   * deleted first, to free space for the new one.
   */
  async #writable(): Promise<FileHandle> {
    if (this.#handle !== null && this.#goodBytes < this.#fileBytesMax) return this.#handle;
    while (this.#parts.length >= this.#filesMax) {
      await unlink(this.#parts[0]!.path).catch(ignore('ENOENT'));
      this.#parts.shift();
    }
    const name = partName(this.#point.seq + 1);
    const path = join(this.#options.directory, name);
    const handle = await open(path, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600);
    await this.#handle?.close();
    this.#handle = handle;
    this.#goodBytes = 0;
    // The file may already exist with partial data from an interrupted attempt. Make the next write
    // truncate the file first.
    this.#doubtful = true;
    this.#parts.push({path, name, firstSeq: this.#point.seq + 1});
    this.#nameDoubtful = true;
    return handle;
  }
}

function ignore(code: string): (cause: unknown) => void {
  return (cause) => {
    if (!(cause instanceof Error && 'code' in cause && cause.code === code)) throw cause;
  };
}
