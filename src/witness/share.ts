/** What one cluster may use of a witness. The shares of all clusters fit into its etcd together. */

import {field, numberIn, textIn} from '../arbitration/etcd-wire.ts';

/** The quota of etcd. Must match conf/witness. */
export const quotaBytes = 201_326_592;

export const share = {
  keys: 128,
  bytes: 400_000,
  leases: 256,
  connections: 64,
  requestBytes: 65_536,
  requestsPerSecond: 100,
} as const;

/** The test of a write counts as this many bytes, which is the size of a small slot. */
export const trialBytes = 1_024;

/** A key in base64, and the size of the key with its value. */
export interface Entry {
  readonly key: string;
  readonly bytes: number;
}

export const bytesOf = (key: string, value: string): number =>
  Buffer.byteLength(key, 'base64') + Buffer.byteLength(value, 'base64');

/** The entries in etcd's answer to a range. Null if it does not list them all. */
export function entriesIn(body: unknown): readonly Entry[] | null {
  const kvs = field(body, 'kvs') ?? [];
  if (!Array.isArray(kvs) || kvs.length !== (numberIn(body, 'count') ?? 0)) return null;
  return kvs.map((kv) => {
    const key = textIn(kv, 'key') ?? '';
    return {key, bytes: bytesOf(key, textIn(kv, 'value') ?? '')};
  });
}

/** How much of a share the entries take; 1 is all. A later entry replaces one with its key. */
export function usedRatio(entries: readonly Entry[]): number {
  const sizes = new Map(entries.map(({key, bytes}) => [key, bytes]));
  const bytes = [...sizes.values()].reduce((sum, one) => sum + one, 0);
  return Math.max(sizes.size / share.keys, bytes / share.bytes);
}
