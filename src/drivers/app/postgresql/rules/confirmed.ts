/**
 * Computes how far a primary's confirmed commits reach in the WAL, and tests whether a replica has
 * the WAL up to such a position. replica/position.ts describes its purpose.
 */

import type {ConfirmedPosition, DataPosition} from '../../../../replica/position.ts';
import type {SyncSet} from '../../../../replica/record.ts';
import {hashName} from '../../../../base/common/hash.ts';
import {standbyOf, type PgStatus} from './status.ts';
import {isRecordEnd} from './wal.ts';

type Replica = Pick<PgStatus, 'system' | 'timeline' | 'history' | 'position' | 'mark'>;

/**
 * Returns the end of the WAL that the primary and enough of its synchronous standbys (`awaited`)
 * have flushed. Returns null if that may be in the middle of a record, because a crash discards an
 * incomplete record, and the replica would then seem to have gone back in time.
 */
export function confirmedPositionOf(own: PgStatus, {copies, acks}: SyncSet): DataPosition | null {
  const flushed = copies.map((node) => standbyOf(own, node)?.position ?? 0);
  const offset = Math.min(own.position, ...flushed.toSorted((a, b) => b - a).slice(0, acks));
  const timelineStart = own.history.findLast(({timeline}) => timeline < own.timeline)?.end ?? 0;
  // A standby that has not yet received anything of this timeline confirms nothing about it.
  if (offset <= timelineStart || !isRecordEnd(offset, own)) return null;
  return {database: hashName(own.system), era: own.timeline, offset};
}

/**
 * Returns true if the position is in this replica's database and history, and it has come so far.
 */
export function hasPosition(own: Replica, {database, era, offset}: DataPosition): boolean {
  if (database !== hashName(own.system) || own.position < offset) return false;
  if (own.timeline <= era) return own.timeline === era;
  return own.history.some(({timeline, end}) => timeline === era && end >= offset);
}

/**
 * Returns true if the replica lacks commits that are known to have been confirmed. That does not
 * apply to another database, as after `pg_upgrade`, or to data on which an operator has forced a
 * start since.
 */
export function lacksConfirmed(own: Replica, confirmed: ConfirmedPosition | undefined): boolean {
  if (confirmed?.database !== hashName(own.system)) return false;
  const wasForcedSince = own.mark?.isForced === true && own.mark.epoch > confirmed.epoch;
  return !wasForcedSince && !hasPosition(own, confirmed);
}
