/**
 * Holds the state that determines whether this node may run services: its leases, the watchdog, the
 * ping targets, and the leases from the previous configuration.
 */

import type {leasesOf} from '../config/times/inequalities.ts';
import type {WatchdogConfig} from '../config/types.ts';
import type {NodeName, DiskId} from '../base/common/ids.ts';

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

/** The leases that a configuration gives a node. */
export type Leases = ReturnType<typeof leasesOf>;

/**
 * A snapshot, taken at a reload, of when this node's leases and the peers' acknowledgements expire.
 * After these times the peers may take over, even if the new configuration has longer timeouts. So
 * each old expiry time applies until that lease or acknowledgement is renewed under the new
 * configuration.
 */
export interface LeasesLeft {
  readonly atMs: number;
  /** When the lease on each store expires. */
  readonly disksMs: ReadonlyMap<DiskId, number>;
  /** Until when each peer has promised not to take over, by acknowledging our heartbeats. */
  readonly promisesMs: ReadonlyMap<NodeName, number>;
  /**
   * `promisedMs` and `leases` come from the configuration before the reload. `promisedMs` is how
   * long a peer promises not to take over after it has acknowledged a heartbeat. `leases` lists the
   * leases of that configuration.
   */
  readonly promisedMs: number;
  readonly leases: Leases;
  /** Until when quorum allows this node to run services. */
  readonly quorumMs: number;
  /**
   * A newly started daemon is presumed to hold a lease until it has obtained one. These are the
   * same times without that presumption, so that a reload does not turn a presumed lease into a
   * real one. Absent if nothing was presumed.
   */
  readonly proven?: LeasesLeft;
}

/**
 * Whether this node has the short or the long lease (engine/lease/own-lease.ts). With `lease =
 * short`, a healthy node's lease ends within the heartbeat timeout, and a node that is in trouble
 * requests the long one. If the daemon fails to do so, the guard process requests it.
 */
export interface OwnLease {
  isShort: boolean;
  /** Why the lease is long. Empty if it is short, or if no short lease is configured. */
  why: string;
  /**
   * The peers and stores that have not received our request for the long lease, and so
   * grant only the short one. While the lease is short there is no request, so all are listed.
   */
  readonly unaware: Set<string>;
  /**
   * When the lease last became short (`shortMs`), when the long lease was last requested
   * (`askedMs`), and the sequence number of the first heartbeat with that request.
   */
  shortMs: number;
  askedMs: number;
  askedSequence: number;
  /** When a peer's acknowledgement of our heartbeats was last overdue. */
  overdueMs: number;
  /** When the guard will request the long lease, unless an acknowledgement arrives first. */
  guardAsksMs: number;
  /** The sequence number of the last heartbeat that overwrote a request of the guard on a disk. */
  clearedSequence: number;
}

/**
 * The extended lease that a node takes when all other nodes have shut down
 * (engine/lease/last-node.ts).
 */
export interface LastLease {
  /** The sequence number of our first heartbeat that announces the extended lease. */
  readonly sequence: number;
  /**
   * When the extended lease expires on each store, counted from the last write that announced it.
   */
  readonly disksMs: Map<DiskId, number>;
}

/** The answers of the ping targets. */
export interface PingRuntime {
  /** For each target, the send time of the most recent ping that it has answered. */
  readonly askedMs: Map<string, number>;
  /** Why pings cannot be sent. Null if they can. */
  fault: string | null;
}
