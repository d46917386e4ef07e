/**
 * The hash chain that reveals missing, changed or incomplete lines in the journal. Each line has a
 * sequence number and a checksum, which also covers the checksum of the previous line. An attacker
 * with write access could recompute all checksums. Such tampering can only be detected with a copy
 * of the last checksum that was stored elsewhere.
 */

import {parseJson} from '../base/common/fields.ts';
import type {JournalEntry, JournalRecord} from './types.ts';

/** Returns the checksum of a text as 16 hexadecimal digits. */
export type HashText = (text: string) => string;

/**
 * The sequence number and the checksum of the journal's last line. The next line continues the
 * chain: it gets the number `seq` + 1, and `hash` goes into the computation of its checksum.
 */
export interface ChainPoint {
  readonly seq: number;
  readonly hash: string;
}

/** The starting value of the hash chain, before the first line of the first file. */
export const chainOrigin: ChainPoint = {seq: 0, hash: '0000000000000000'};

/**
 * The fields that the journal adds to every entry, apart from the record number and the checksum.
 */
export interface Stamp {
  /** RFC 3339 with ms. */
  readonly at: string;
  readonly incarnation: number;
}

/**
 * Maximum length of a line. For comparison, a large record (a takeover decision with evidence from
 * 8 nodes over 8 links) has about 12 KB.
 */
export const lineCharsMax = 32 * 1_024;
/**
 * Maximum length of the field `detail`. A longer text is probably the output of a script, which
 * does not belong in the journal.
 */
export const detailCharsMax = 2_000;

const hashKey = ',"hash":"';
const hashChars = 16;
const tailChars = hashKey.length + hashChars + 2;

/**
 * Turns an entry into the next record of the hash chain. Returns the record and its text line,
 * without the line feed.
 */
export function linkRecord(
  previous: ChainPoint,
  entry: JournalEntry,
  options: {readonly stamp: Stamp; readonly hashText: HashText},
): {readonly record: JournalRecord; readonly line: string} {
  const body = fitted({
    seq: previous.seq + 1,
    at: options.stamp.at,
    incarnation: options.stamp.incarnation,
    kind: entry.kind,
    service: entry.service,
    node: entry.node,
    atMs: entry.atMs,
    cause: {reason: entry.cause.reason, detail: cut(entry.cause.detail, detailCharsMax)},
    data: entry.data,
  });
  const hash = options.hashText(previous.hash + body.content);
  return {
    record: {...body.fields, hash},
    line: `${body.content.slice(0, -1)}${hashKey}${hash}"}`,
  };
}

type Fields = Omit<JournalRecord, 'hash'>;

/**
 * If the line would be too long, leaves out the content of the field `data`. All other fields are
 * kept.
 */
function fitted(fields: Fields): {readonly fields: Fields; readonly content: string} {
  const content = JSON.stringify(fields);
  if (content.length <= lineCharsMax) return {fields, content};
  const shorter = {...fields, data: {dataLeftOutChars: content.length}};
  return {fields: shorter, content: JSON.stringify(shorter)};
}

function cut(text: string, charsMax: number): string {
  return text.length <= charsMax ? text : `${text.slice(0, charsMax)} [cut]`;
}

/** True if the line ends with a checksum field. A line that was cut off has none. */
export function isEnded(line: string): boolean {
  return line.length >= tailChars && line.startsWith(hashKey, line.length - tailChars);
}

/** Parses a line. Null if it is not a record. Its checksum is not verified here. */
export function parseLine(line: string): JournalRecord | null {
  if (!isEnded(line)) return null;
  const value = parseJson(line);
  return isRecord(value) ? value : null;
}

function isRecord(value: unknown): value is JournalRecord {
  if (typeof value !== 'object' || value === null) return false;
  const fields = value as Record<string, unknown>;
  return (
    Number.isSafeInteger(fields['seq']) &&
    typeof fields['at'] === 'string' &&
    typeof fields['kind'] === 'string' &&
    typeof fields['node'] === 'string' &&
    typeof fields['hash'] === 'string' &&
    (fields['service'] === null || typeof fields['service'] === 'string') &&
    isCause(fields['cause']) &&
    typeof fields['data'] === 'object' &&
    fields['data'] !== null
  );
}

function isCause(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const fields = value as Record<string, unknown>;
  return typeof fields['reason'] === 'string' && typeof fields['detail'] === 'string';
}

/** True if the checksum `hash` matches this line and the checksum of the line before. */
export function hashFits(
  line: string,
  link: {readonly previousHash: string; readonly hash: string; readonly hashText: HashText},
): boolean {
  const content = `${line.slice(0, line.length - tailChars)}}`;
  return link.hashText(link.previousHash + content) === link.hash;
}
