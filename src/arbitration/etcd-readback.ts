/**
 * Checks that a response really comes from etcd, and was made for this request. A gateway between a
 * node and etcd may answer with HTTP 200 although it has not passed the request on, or may repeat
 * an earlier response. So the status and the field `succeeded` count for nothing by themselves.
 */

import {field, keyOf, lastRange, numberIn, textIn} from './etcd-wire.ts';
import type {Json, StoredEntries, WireContext} from './etcd-wire.ts';

function listIn(value: unknown, name: string): readonly unknown[] {
  const found = field(value, name);
  return Array.isArray(found) ? found : [];
}

/** Returns every entry in a response, including those whose signature is not valid. */
export function storedIn(body: unknown): StoredEntries {
  return new Map(
    listIn(lastRange(body), 'kvs').map((kv) => [
      textIn(kv, 'key') ?? '',
      {
        value: textIn(kv, 'value') ?? '',
        revision: numberIn(kv, 'mod_revision') ?? 0,
        leaseId: textIn(kv, 'lease') ?? '0',
      },
    ]),
  );
}

/**
 * True if the entries show every change of the transaction. Each written value contains the stamp
 * of its request, so the response to an earlier request cannot show it.
 */
export function showsChanges(txn: Json, stored: StoredEntries): boolean {
  return listIn(txn, 'success').every((step) => {
    const [put, deleted] = [field(step, 'request_put'), field(step, 'request_delete_range')];
    if (deleted !== undefined) return !stored.has(textIn(deleted, 'key')!);
    return put === undefined || stored.get(textIn(put, 'key')!)?.value === textIn(put, 'value');
  });
}

const leaseKey = (context: WireContext): string => keyOf(context, 'node', context.self);

/**
 * Returns a request that reads only this node's `node` entry. A renewal usually writes nothing that
 * could be read back, because every write makes etcd's database grow. It sends this request before
 * it reads all entries instead. The two responses must differ, so a gateway that repeats one
 * response fails on one of them, and the stamp keeps a cache from knowing the request.
 */
export function probeBody(context: WireContext, stamp: string): Json {
  const key = leaseKey(context);
  // "!" sorts before every character of a node's name, so no other key is in this range.
  return {key: context.toBase64(key), range_end: context.toBase64(`${key}!${stamp}`), limit: '64'};
}

/**
 * Returns the lease if the entries consist of this node's `node` entry alone, as in the response to
 * `probeBody`. A read of all entries never has this form, because `member` is written with `node`.
 */
export function probedLease(context: WireContext, stored: StoredEntries): string | null {
  const own = stored.get(context.toBase64(leaseKey(context)));
  return own !== undefined && stored.size === 1 ? own.leaseId : null;
}
