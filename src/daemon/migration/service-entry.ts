/** Converts the entry of one service in `facts.json` or in its change log. */

import {allOf} from '../../replica/record.ts';
import {isObject, parseJson} from '../../base/common/fields.ts';
import {retriesOfMemory} from '../../config/older-keys.ts';
import type {StoredEntry} from '../saved-state/facts-format.ts';

export function convertService(entry: StoredEntry): StoredEntry {
  return withRetries(withRecord(entry));
}

/**
 * Release 0.3 saved no replication record, but only the name of a node whose data was newer than
 * the local replica (`ahead`). That becomes a record in which no replica is up to date.
 */
function withRecord(entry: StoredEntry): StoredEntry {
  const {ahead, epoch, copies} = entry;
  if (typeof ahead !== 'string' || copies !== undefined) return entry;
  return {...entry, copies: {record: {epoch, version: 0, writer: ahead, ...allOf([])}}};
}

/**
 * `removed` has the settings of a service that still runs although its file is gone. Up to release
 * 0.6, they had `failureMemoryMs` instead of `retry` if the file had set `failure_memory`.
 */
function withRetries(entry: StoredEntry): StoredEntry {
  const saved = typeof entry['removed'] === 'string' ? parseJson(entry['removed']) : null;
  if (!isObject(saved) || 'retry' in saved) return entry;
  const {failureMemoryMs, ...rest} = saved;
  const retries = retriesOfMemory(Number(failureMemoryMs ?? 0));
  return {...entry, removed: JSON.stringify({...rest, ...retries})};
}
