/**
 * Defines the *terms* of a lease, which say how long a node's services may run after one of its
 * reports was confirmed. A peer confirms a report by acknowledging the heartbeat, and a store by
 * completing the write. Each duration counts from the moment at which the report was sent.
 */

export interface Terms {
  /** How long a peer's acknowledgement lasts: the dead time, or the lease of the quorum. */
  readonly ackMs: number;
  /** How long a write lasts on each store. */
  readonly storeMs: ReadonlyMap<string, number>;
  /** The shortest configured lease. At most half of it is reserved for the stop of a service. */
  readonly leaseMs: number;
  /**
   * With the short lease, an acknowledgement lasts only this long, and a write does not count at
   * all. The value is Infinity with the long lease.
   */
  readonly shortMs: number;
  /** How long a write lasts for the last running node. The value is 0 for any other node. */
  readonly extendedMs: number;
}

export function isShort({shortMs}: Terms): boolean {
  return shortMs < Infinity;
}

/** Returns the terms that comply with both arguments. They cover the stores of `newer`. */
export function stricterTerms(older: Terms, newer: Terms): Terms {
  const storeMs = [...newer.storeMs].map(
    ([store, ms]) => [store, Math.min(ms, older.storeMs.get(store) ?? Infinity)] as const,
  );
  return {
    ackMs: Math.min(older.ackMs, newer.ackMs),
    storeMs: new Map(storeMs),
    leaseMs: Math.min(older.leaseMs, newer.leaseMs),
    shortMs: Math.min(older.shortMs, newer.shortMs),
    extendedMs: Math.min(older.extendedMs, newer.extendedMs),
  };
}
