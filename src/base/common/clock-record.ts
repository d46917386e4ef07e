/** The journal records of the kind `clock`, which the daemon writes and the history reads. */

/** The clocks of two nodes are compared with at least this accuracy, ms. */
export const clockAccuracyMs = 500;

/** The `data` of a record that compares this node's clocks with those of a peer. */
export interface ClockComparison {
  readonly peer: string;
  readonly peerIncarnation: number;
  /** How far the monotonic clock of the peer's daemon is ahead of this daemon's, ms. */
  readonly monotonicAheadMs: number;
  /** How far the peer's wall clock is ahead of this node's, ms. */
  readonly wallAheadMs: number;
}
