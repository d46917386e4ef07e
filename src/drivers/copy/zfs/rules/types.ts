/**
 * Types that describe replicated ZFS datasets. Snapshot names are in short form: only the part
 * after `@`.
 */

/**
 * A snapshot or a bookmark. A bookmark marks the point in time of a snapshot, and can serve as the
 * base of an incremental transfer even after that snapshot is destroyed.
 */
export interface Point {
  readonly kind: 'snapshot' | 'bookmark';
  readonly name: string;
  /**
   * Identifies the snapshot. All copies and bookmarks of a snapshot have the same `guid`. The
   * `guid` is stored as text, because a number in JavaScript can not hold its 64 bits.
   */
  readonly guid: string;
  /**
   * The ZFS transaction group in which the snapshot was created. Within one pool, it sorts
   * snapshots and bookmarks by age.
   */
  readonly txg: number;
  /** Creation time by the clock of the host that made the snapshot, ms since 1970. */
  readonly createdMs: number;
  /** Number of holds. A snapshot with a hold can not be destroyed. */
  readonly holdCount: number;
  /**
   * The clones of the snapshot. Like holds, clones prevent it from being destroyed. Null if there
   * are none, or if an older ZFS does not report them.
   */
  readonly clones: string | null;
}

export interface Dataset {
  /**
   * The path relative to the root of the replicated tree, with a leading slash. Empty for the root
   * itself.
   */
  readonly path: string;
  readonly isVolume: boolean;
  readonly readonly: boolean;
  readonly encrypted: boolean;
  /**
   * The replication resource that maintains this replica, as `SERVICE/RID`. Null if the dataset is
   * not a replica, or has been promoted to primary.
   */
  readonly copyOf: string | null;
  /** When the dataset was created on its host, ms since 1970. Null if ZFS does not report it. */
  readonly createdMs: number | null;
  /** The token to resume an interrupted transfer. Null if there is none. */
  readonly token: string | null;
  /** Oldest first. */
  readonly points: readonly Point[];
}

/** The optional ZFS features that a host supports. */
export interface Abilities {
  /**
   * True for OpenZFS, which supports bookmarks, resumable transfers, and compressed and raw
   * streams.
   */
  readonly modern: boolean;
}

/** A dataset with all datasets below it, parents first. */
export interface Tree extends Abilities {
  readonly datasets: readonly Dataset[];
}
