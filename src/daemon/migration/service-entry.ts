/** Converts the entry of one service in `facts.json` or in its change log. */

import {allOf} from '../../base/common/copy-record.ts';
import type {StoredEntry} from '../saved-state/facts-format.ts';

/**
 * Release 0.3 saved no replication record, but only the name of a node whose data was newer than
 * the local replica (`ahead`). That becomes a record in which no replica is up to date.
 */
export function convertService(entry: StoredEntry): StoredEntry {
  const {ahead, epoch, copies} = entry;
  if (typeof ahead !== 'string' || copies !== undefined) return entry;
  return {...entry, copies: {record: {epoch, version: 0, writer: ahead, ...allOf([])}}};
}
