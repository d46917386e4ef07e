/**
 * Holds the state that determines whether this node may run services: the choice of its lease, the
 * watchdog and the ping targets.
 */

import type {WatchdogConfig} from '../config/types.ts';

/** The state of this node's watchdog device. */
export interface WatchdogRuntime {
  state: 'off' | 'arming' | 'armed' | 'releasing' | 'failed';
  /** Text that explains which proof the watchdog gives, or why it has failed. */
  detail: string;
  timeoutMs: number;
  /**
   * What this node's expired lease proves to the other nodes: `P3` that the watchdog has reset it,
   * or `P2` only that it must have stopped its services. Null if that is not known yet.
   */
  proof: 'P2' | 'P3' | null;
  /** False if the watchdog cannot be disarmed (`nowayout`). */
  mayRelease: boolean;
  /**
   * The configuration with which the watchdog was armed. A changed configuration applies when the
   * watchdog is armed next.
   */
  config: WatchdogConfig | null;
  /** When the watchdog was last fed. `nextFeedMs` is when it is fed next. */
  fedMs: number | null;
  nextFeedMs: number;
  /** When this node tries again to arm the watchdog after a failure. */
  retryMs: number;
  /**
   * The earliest deadline by which a running service must have stopped. If the service still runs
   * then, this node resets itself. Infinity if there is no deadline.
   */
  leaseEndsMs: number;
  /**
   * True if the previous daemon may have left the watchdog armed. Then this daemon must feed or
   * disarm it.
   */
  isLeft: boolean;
  /**
   * Our heartbeats announce the watchdog while the other nodes can rely on it. This is the sequence
   * number of the first heartbeat after we withdrew that announcement, or 0 if it is not withdrawn.
   * Once the other nodes have received that heartbeat, the watchdog can be disarmed.
   */
  withdrawnSequence: number;
}

/**
 * The facts from which engine/lease/own-lease.ts chooses the short or the long lease. With `lease =
 * short`, a healthy node's lease ends within the heartbeat timeout, and a node that is in trouble
 * requests the long one. If the daemon fails to do so, the guard process requests it.
 */
export interface OwnLease {
  /** Why the lease is long. Empty if it is short, or if no short lease is configured. */
  why: string;
  /** When the lease last became short. */
  shortMs: number;
  /** The sequence number of the first heartbeat with the last request for the long lease. */
  askedSequence: number;
  /** When a peer's acknowledgement of our heartbeats was last overdue. */
  overdueMs: number;
  /** When the guard will request the long lease, unless an acknowledgement arrives first. */
  guardAsksMs: number;
  /** The sequence number of the last heartbeat that overwrote a request of the guard on a disk. */
  clearedSequence: number;
}

/** The answers of the ping targets. */
export interface PingRuntime {
  /** For each target, the send time of the most recent ping that it has answered. */
  readonly askedMs: Map<string, number>;
  /** Why pings cannot be sent. Null if they can. */
  fault: string | null;
}
