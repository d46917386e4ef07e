/**
 * The confirmed position of a replicated database, by which restored data is recognised.
 *
 * The primary's driver reports how far its confirmed writes reach. The nodes save that position
 * outside the data, and pass it on like the replication record. Data that ends before it has gone
 * back in time, whichever tool restored it, so it is not promoted without `--force`. A saved
 * position may lag behind the truth, but is never ahead of it.
 */

/** A point in the history of a database, as its server states it. */
export interface DataPosition {
  /** Identifies the database, as a 32-bit number. Only positions of one database are comparable. */
  readonly database: number;
  /** The branch of the history, such as PostgreSQL's timeline, as a 32-bit number. */
  readonly era: number;
  /** A whole number that grows with each write, such as a position in PostgreSQL's WAL. */
  readonly offset: number;
}

/** A position that the primary has reported. A later epoch wins, and then a higher offset. */
export interface ConfirmedPosition extends DataPosition {
  /** The epoch of that primary's replication record. */
  readonly epoch: number;
}

/** What a node knows about the position of one database. `Roles` describes both fields. */
export interface KnownPositions {
  readonly confirmed: ConfirmedPosition;
  readonly held?: ConfirmedPosition;
}

/** Returns true if `one` replaces `other`. */
export function isLaterPosition(one: ConfirmedPosition, other?: ConfirmedPosition): boolean {
  return other === undefined || (one.epoch - other.epoch || one.offset - other.offset) > 0;
}
