/**
 * Holds the state that determines whether this node may run services: its leases, the watchdog, the
 * ping targets, and the leases from the previous configuration.
 *
 * The witness is an etcd server on which each node holds a lease. A `mark` is a takeover claim,
 * which a node writes there before it takes over from an unreachable peer.
 */

import type {
  WitnessFault,
  WitnessQuestion,
  WitnessRow,
  MemberEntry,
  WitnessWarnings,
  WriteFault,
} from '../arbitration/witness.ts';
import type {leasesOf} from '../config/times/inequalities.ts';
import type {WatchdogConfig} from '../config/types.ts';
import type {NodeName, DiskId} from '../base/common/ids.ts';
import type {WitnessLease} from './witness-lease.ts';

/** This node's lease on the witness, and what the witness reports about the other nodes. */
export interface WitnessRuntime {
  /** When this daemon began to use the witness. */
  readonly bornMs: number;
  readonly lease: WitnessLease;
  /** Why the last request to the witness has failed. Null if it has not. */
  fault: {readonly kind: WitnessFault; readonly detail: string} | null;
  /**
   * The last conclusive test of whether the witness accepts writes, and how many tests in a row
   * have received no answer.
   */
  write: {readonly atMs: number; readonly fault: WriteFault | null; readonly lostCount: number};
  /** The warnings about its own health that the witness included in its last response. */
  warnings: WitnessWarnings;
  /** The send time of the last request that the witness answered. Null if it has answered none. */
  answeredMs: number | null;
  /** The etcd revision in the last response that was accepted. */
  revision: number;
  /** What the witness showed about each node in that response. */
  rows: ReadonlyMap<NodeName, WitnessRow>;
  /** The request to the witness that is in progress, with its time limit. Null if none is. */
  asked: {
    readonly id: number;
    readonly question: WitnessQuestion;
    readonly untilMs: number;
  } | null;
  /** Counts the requests to the witness. The count serves as the `id` of the newest one. */
  questions: number;
  /** The time when the lease is renewed or requested next. */
  nextMs: number;
  /** The earliest time for writing the next takeover claim. */
  nextMarkMs: number;
  /**
   * The unreachable nodes against which this node must write a takeover claim, because a service is
   * waiting to be taken over from them.
   */
  readonly wanted: Set<NodeName>;
  /** For each node, the time of its last sign of life on any link or disk. */
  readonly lastSignMs: Map<NodeName, number>;
  /**
   * Set if another node has written a takeover claim against this node. It holds the claim's etcd
   * revision, and when this node first saw it.
   */
  markedUs: {readonly revision: number; readonly seenMs: number} | null;
  /** The entry about this node that was last written to the witness. Null if it is not known. */
  written: MemberEntry | null;
  /** When this node last tried to write that entry, and the confirmed positions in it. */
  positionsSent: {readonly atMs: number; readonly positions: MemberEntry['confirmed']};
  /**
   * The progress of giving up our lease on the witness. Unless it is `no`, no new lease is
   * requested.
   * - `asked`: the lease still has to be released.
   * - `over`: the lease has been released, or is being left to expire.
   */
  releasing: 'no' | 'asked' | 'over';
}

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
  /** When the lease on each shared disk expires. */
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
  /** Until when the witness allows this node to run services. Null if there was no witness. */
  readonly witnessMs: number | null;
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
   * The peers, disks and witness that have not received our request for the long lease, and so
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
  /**
   * The revision that our etcd entry `term`, which holds the kind of lease, had when the lease
   * became short.
   */
  revision: number;
  /** The earliest time for the next write of that entry. */
  nextWriteMs: number;
}

/**
 * The extended lease that a node takes when all other nodes have shut down
 * (engine/lease/last-node.ts).
 */
export interface LastLease {
  /** The sequence number of our first heartbeat that announces the extended lease. */
  readonly sequence: number;
  /**
   * When the extended lease expires on each disk and in etcd, counted from the last write or
   * renewal that announced it.
   */
  readonly disksMs: Map<DiskId, number>;
  witnessMs: number;
}

/** The answers of the ping targets. */
export interface PingRuntime {
  /** For each target, the send time of the most recent ping that it has answered. */
  readonly askedMs: Map<string, number>;
  /** Why pings cannot be sent. Null if they can. */
  fault: string | null;
}
