/**
 * Finds the end of the local WAL with pg_waldump, which reads the WAL in the same way as recovery.
 */

import {randomUUID} from 'node:crypto';
import {rmSync, symlinkSync} from 'node:fs';
import {printable} from '../../../base/host/output.ts';
import {put, type Control} from './files.ts';
import {positionOf} from './rules/status.ts';
import {endOfRecord, lsnOf, segmentName} from './rules/wal.ts';
import {PgFailure, type Server} from './server.ts';

/** The amount of WAL that one run of pg_waldump reads, unless a single record is longer. */
const stepBytes = 2 ** 28;

/**
 * Returns the end of the valid WAL, or null if it is unknown, for example because even the last
 * checkpoint is unreadable. `nameOf` returns the file in pg_wal that holds a given position. The
 * scan resumes from the record at `checked.upTo`, and advances that field.
 */
export async function endOfWal(
  server: Server,
  control: Control,
  nameOf: (position: number) => string | undefined,
  checked: {upTo: number},
): Promise<number | null> {
  const {checkpoint, segmentBytes} = control;
  let from = Math.max(checkpoint, checked.upTo);
  // Each round gives pg_waldump about `bytes` of WAL, and finds the last complete record in it.
  // `isAll` is true in the round that reaches the last segment.
  for (let bytes = stepBytes; nameOf(from) !== undefined;) {
    const names: string[] = [];
    const next = () => nameOf(from + names.length * segmentBytes);
    while (names.length * segmentBytes <= bytes && next() !== undefined) names.push(next()!);
    const isAll = next() === undefined;
    const last = await withFiles(server, control, {from, names}, async (dump) => {
      const start = await lastStart(dump, from);
      return start === null ? null : {start, end: isAll ? await endAt(dump, start, control) : null};
    });
    if (last === null || (isAll && last.end === null)) break;
    // No progress means that a record is longer than this round's WAL, so read more next time.
    bytes = last.start === from ? 8 * bytes : stepBytes;
    checked.upTo = from = last.start;
    if (isAll) return last.end;
  }
  // The scan has failed, so the next one begins at the checkpoint again.
  checked.upTo = 0;
  return null;
}

type Dump = (start: number, ...options: readonly string[]) => Promise<string>;

/**
 * Calls `read` with a function that runs pg_waldump on the given segments. pg_waldump reads only
 * one timeline, and waits 5 s for a missing file. So it is given symbolic links that are all named
 * as timeline 1, followed by a page of zeros that ends the WAL. These files are on a memory file
 * system.
 */
async function withFiles<Value>(
  server: Server,
  {pageBytes, segmentBytes}: Control,
  {from, names}: {readonly from: number; readonly names: readonly string[]},
  read: (dump: Dump) => Promise<Value>,
): Promise<Value> {
  const {data, programs} = server.resource;
  const folder = `${server.folder}.wal-${randomUUID()}`;
  const linkTo = (position: number) => `${folder}/${segmentName(1, position, segmentBytes)}`;
  const zeros = linkTo(from + names.length * segmentBytes);
  const dump: Dump = async (start, ...options) => {
    server.throwIfCancelled();
    // Without a file name, pg_waldump would take the segment size from any file, even an empty one.
    const words = [`${programs}/pg_waldump`, ...options, '-s', lsnOf(start), linkTo(start), zeros];
    const said = await server.run(['sh', '-c', '"$@" 2>&1 | head -c 2000', 'sh', ...words]);
    if (/^(?:pg_waldump: |rmgr: |first record )/.test(said)) return said;
    throw new PgFailure('exited', `pg_waldump gives no answer: ${printable(said.trim(), 300)}`);
  };
  try {
    put(zeros, '\0'.repeat(pageBytes), null);
    for (const [at, name] of names.entries())
      symlinkSync(`${data}/pg_wal/${name}`, linkTo(from + at * segmentBytes));
    return await read(dump);
  } finally {
    rmSync(folder, {recursive: true, force: true});
  }
}

/**
 * Returns the start of the last complete record, which pg_waldump's final error names. The list of
 * records cannot be parsed safely, because it contains client data with line breaks. If no record
 * starts at `from`, pg_waldump prints that first, and the result is null.
 */
async function lastStart(dump: Dump, from: number): Promise<number | null> {
  const error = /^pg_waldump: \w+: error in WAL record at (\w+\/\w+): (?!out of memory)/;
  const [, lsn] = error.exec(await dump(from, '--quiet')) ?? [];
  return lsn === undefined || positionOf(lsn) < from ? null : positionOf(lsn);
}

/** Returns the end of the record that starts at `start`, or null if it cannot be read. */
async function endAt(dump: Dump, start: number, control: Control): Promise<number | null> {
  const line =
    /^rmgr: (\S+) +len \(rec\/tot\): +\d+\/ *(\d+), tx: +\d+, lsn: (\S+), prev \S+ desc: (\S*)/;
  const [, manager, bytes, lsn, kind] = line.exec(await dump(start, '--limit=1')) ?? [];
  if (lsn === undefined || positionOf(lsn) !== start) return null;
  const isSwitch = manager === 'XLOG' && kind === 'SWITCH';
  return endOfRecord({start, bytes: Number(bytes), isSwitch}, control);
}
