/** Finds the end of the WAL as a recovery would: each record is whole, and follows the last one. */

import {endianness} from 'node:os';

export interface Wal {
  readonly pageBytes: number;
  readonly segmentBytes: number;
  /** The page that begins at that position. Null if no file has it. */
  page(position: number): Promise<Buffer | null>;
}

export interface WalRecord {
  readonly start: number;
  readonly end: number;
  /** Where the record before it starts. */
  readonly previous: number;
}

// The layout is that of PostgreSQL's access/xlog_internal.h and access/xlogrecord.h.
const headBytes = {firstPage: 40, page: 24, record: 24} as const;
const pageFlag = {continues: 1, abandons: 8} as const;
const switchInfo = 0x40;

const isLittle = endianness() === 'LE';
const u16 = (from: Buffer, at: number): number =>
  isLittle ? from.readUInt16LE(at) : from.readUInt16BE(at);
const u32 = (from: Buffer, at: number): number =>
  isLittle ? from.readUInt32LE(at) : from.readUInt32BE(at);
const u64 = (from: Buffer, at: number): number =>
  Number(isLittle ? from.readBigUInt64LE(at) : from.readBigUInt64BE(at));

/** The records from the one that starts at `start`. */
export async function* recordsOf(wal: Wal, start: number): AsyncGenerator<WalRecord> {
  let record = await recordAt(wal, start);
  while (record !== null) {
    yield record;
    const next = await recordAt(wal, record.end);
    record = next?.previous === record.start ? next : null;
  }
}

async function recordAt(wal: Wal, position: number): Promise<WalRecord | null> {
  const parts: Buffer[] = [];
  let [start, at, lacks] = [position, position, Infinity];
  while (lacks > 0) {
    const base = at - (at % wal.pageBytes);
    const page = await wal.page(base);
    // A file that is used again still has the pages of its earlier life.
    if (page === null || u64(page, 8) !== base) return null;
    if (at === base) {
      if (parts.length > 0 && (u16(page, 2) & pageFlag.continues) === 0)
        return (u16(page, 2) & pageFlag.abandons) === 0 ? null : recordAt(wal, base);
      at += base % wal.segmentBytes === 0 ? headBytes.firstPage : headBytes.page;
    }
    if (parts.length === 0) {
      [start, lacks] = [at, u32(page, at - base)];
      if (lacks < headBytes.record) return null;
    }
    const part = page.subarray(at - base, at - base + lacks);
    parts.push(part);
    at += part.length;
    lacks -= part.length;
  }
  const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  const sum = crc(crc(-1, bytes.subarray(headBytes.record)), bytes.subarray(0, 20));
  if (~sum >>> 0 !== u32(bytes, 20)) return null;
  const isSwitch = bytes[17] === 0 && (bytes[16]! & 0xf0) === switchInfo;
  const unit = isSwitch ? wal.segmentBytes : 8;
  return {start, end: Math.ceil(at / unit) * unit, previous: u64(bytes, 8)};
}

/** CRC-32C, which Node.js does not have. */
const crcTable = Int32Array.from({length: 256}, (_, byte) => {
  let sum = byte;
  for (let bit = 0; bit < 8; bit += 1) sum = (sum >>> 1) ^ (sum & 1 ? 0x82f6_3b78 : 0);
  return sum;
});

function crc(before: number, bytes: Buffer): number {
  let sum = before;
  for (const byte of bytes) sum = crcTable[(sum ^ byte) & 0xff]! ^ (sum >>> 8);
  return sum;
}
