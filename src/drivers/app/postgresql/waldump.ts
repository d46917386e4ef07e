/** Lets pg_waldump find the end of the WAL. It reads as a recovery does. */

import {randomUUID} from 'node:crypto';
import {rmSync, symlinkSync} from 'node:fs';
import {printable} from '../../../base/host/output.ts';
import {put, type Control} from './files.ts';
import {positionOf} from './rules/look.ts';
import {endOfRecord, lsnOf, segmentName} from './rules/wal.ts';
import {Trouble, type Server} from './server.ts';

/** One call reads so much, unless a record is longer. */
const stepBytes = 2 ** 28;

/**
 * Null if it is not known, as when not even the last checkpoint can be read. `nameOf` gives the
 * file in pg_wal that has a position. It goes on from the record at `checked`, and moves that.
 */
export async function endOfWal(
  server: Server,
  control: Control,
  nameOf: (position: number) => string | undefined,
  checked: {upTo: number},
): Promise<number | null> {
  const {checkpoint, segmentBytes} = control;
  let from = Math.max(checkpoint, checked.upTo);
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
    bytes = last.start === from ? 8 * bytes : stepBytes;
    checked.upTo = from = last.start;
    if (isAll) return last.end;
  }
  checked.upTo = 0;
  return null;
}

type Dump = (start: number, ...options: readonly string[]) => Promise<string>;

/**
 * pg_waldump reads one timeline only, and waits 5 s for a file that is missing. So it gets links
 * that are all named after the first timeline, and after them a page of zeros. They are in memory.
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
    server.heedCancel();
    // Without the name of a file it would take the size of a segment from any, even an empty one.
    const words = [`${programs}/pg_waldump`, ...options, '-s', lsnOf(start), linkTo(start), zeros];
    const said = await server.run(['sh', '-c', '"$@" 2>&1 | head -c 2000', 'sh', ...words]);
    if (/^(?:pg_waldump: |rmgr: |first record )/.test(said)) return said;
    throw new Trouble('exited', `pg_waldump gives no answer: ${printable(said.trim(), 300)}`);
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
 * The error at the end names the last record that is whole. The list of all records would not do:
 * it has texts of clients, with line breaks. If no record begins at `from`, it says that first.
 */
async function lastStart(dump: Dump, from: number): Promise<number | null> {
  const error = /^pg_waldump: \w+: error in WAL record at (\w+\/\w+): (?!out of memory)/;
  const [, lsn] = error.exec(await dump(from, '--quiet')) ?? [];
  return lsn === undefined || positionOf(lsn) < from ? null : positionOf(lsn);
}

async function endAt(dump: Dump, start: number, control: Control): Promise<number | null> {
  const line =
    /^rmgr: (\S+) +len \(rec\/tot\): +\d+\/ *(\d+), tx: +\d+, lsn: (\S+), prev \S+ desc: (\S*)/;
  const [, manager, bytes, lsn, kind] = line.exec(await dump(start, '--limit=1')) ?? [];
  if (lsn === undefined || positionOf(lsn) !== start) return null;
  const isSwitch = manager === 'XLOG' && kind === 'SWITCH';
  return endOfRecord({start, bytes: Number(bytes), isSwitch}, control);
}
