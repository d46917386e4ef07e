/**
 * The types of the journal's records. The journal is a limited number of files of limited size,
 * with one JSON object per line. To reveal missing or changed lines, each line has a sequence
 * number and a checksum that also covers the previous line's checksum.
 */

import type {ReasonCode} from '../base/common/reasons.ts';

/**
 * The fields of a new record. The journal adds the sequence number, the timestamp, the daemon's
 * incarnation and the checksum.
 */
export interface JournalEntry {
  readonly kind: string;
  readonly service: string | null;
  readonly node: string;
  /** The time of the decision, on the monotonic clock of the daemon, ms. */
  readonly atMs: number;
  readonly cause: {readonly reason: ReasonCode; readonly detail: string};
  readonly data: Readonly<Record<string, unknown>>;
}

export interface JournalRecord extends JournalEntry {
  readonly seq: number;
  /**
   * The wall clock time in RFC 3339 with ms. It is shown to people, and no decision depends on it.
   */
  readonly at: string;
  readonly incarnation: number;
  /**
   * The first 16 hexadecimal digits of a SHA-256 checksum over this line and the checksum of the
   * line before.
   */
  readonly hash: string;
}
