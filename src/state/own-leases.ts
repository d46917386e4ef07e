/**
 * The state that determines whether this node may run services: the arbiter, the watchdog, the ping
 * targets, and the leases from the previous configuration.
 */

import type {
  ArbiterFault,
  ArbiterQuestion,
  ArbiterRow,
  MemberEntry,
  WitnessWarnings,
  WriteFault,
} from '../arbitration/arbiter.ts';
import type {leasesOf} from '../config/times/inequalities.ts';
import type {WatchdogConfig} from '../config/types.ts';
import type {NodeName, DiskId} from '../base/common/ids.ts';
import type {ArbiterLease} from './arbiter-lease.ts';

/** The lease of this node in the arbiter, and what the arbiter reports about the other nodes. */
export interface ArbiterRuntime {
  /** When this daemon began to use the arbiter. */
  readonly bornMs: number;
  readonly lease: ArbiterLease;
  fault: {readonly kind: ArbiterFault; readonly detail: string} | null;
  /** The last test of a write that counts, and how many since then have got no answer. */
  write: {readonly atMs: number; readonly fault: WriteFault | null; readonly lostCount: number};
  /** What a witness has reported about itself in its last answer. */
  warnings: WitnessWarnings;
  /** The send time of the last request that the arbiter answered. Null if it has answered none. */
  answeredMs: number | null;
  /** The etcd revision in the last response that counted. */
  revision: number;
  rows: ReadonlyMap<NodeName, ArbiterRow>;
  asked: {
    readonly id: number;
    readonly question: ArbiterQuestion;
    readonly untilMs: number;
  } | null;
  questions: number;
  /** The time when the lease is renewed or requested next. */
  nextMs: number;
  nextMarkMs: number;
  /**
   * The silent nodes that this node must mark as dead in the arbiter, because a service is waiting
   * to be taken over from them.
   */
  readonly wanted: Set<NodeName>;
  /** For each node, the time of its last sign of life on any link or disk. */
  readonly lastSignMs: Map<NodeName, number>;
  /**
   * Set if another node has marked this node as dead in the arbiter: the mark's etcd revision, and
   * when this node first saw it.
   */
  markedUs: {readonly revision: number; readonly seenMs: number} | null;
  /** The entry about this node that was last written to the arbiter. Null if it is not known. */
  written: MemberEntry | null;
  /**
   * The progress of giving up our lease in the arbiter. Unless it is `no`, no new lease is
   * requested.
   * - `asked`: the lease still has to be released.
   * - `over`: the lease has been released, or is being left to expire.
   */
  releasing: 'no' | 'asked' | 'over';
}

export interface WatchdogRuntime {
  state: 'off' | 'arming' | 'armed' | 'releasing' | 'failed';
  /** Text that explains which proof the watchdog gives, or why it has failed. */
  detail: string;
  timeoutMs: number;
  proof: 'P2' | 'P3' | null;
  mayRelease: boolean;
  /**
   * The configuration with which the watchdog was armed. A changed configuration applies when the
   * watchdog is armed next.
   */
  config: WatchdogConfig | null;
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

export type Leases = ReturnType<typeof leasesOf>;

/**
 * A snapshot, taken at a reload, of when this node's leases and the peers' acknowledgements expire.
 * After these times the peers may take over, even if the new configuration has longer timeouts. So
 * each old expiry time applies until that lease or acknowledgement is renewed under the new
 * configuration.
 */
export interface LeasesLeft {
  readonly atMs: number;
  readonly disksMs: ReadonlyMap<DiskId, number>;
  readonly promisesMs: ReadonlyMap<NodeName, number>;
  /**
   * `promisedMs` and `leases` come from the configuration before the reload. `promisedMs` is how
   * long a peer promises not to take over after it has acknowledged a heartbeat. `leases` lists the
   * leases of that configuration.
   */
  readonly promisedMs: number;
  readonly leases: Leases;
  readonly quorumMs: number;
  /** Until when the arbiter allows this node to run services. Null if there was no arbiter. */
  readonly arbiterMs: number | null;
  /**
   * The same times without what a new daemon only presumes, so that a reload does not turn a
   * presumed lease into an obtained one. If this is absent, nothing was presumed.
   */
  readonly proven?: LeasesLeft;
}

/** Whether this node has the short lease or the long one (proof/own-lease.ts). */
export interface OwnLease {
  isShort: boolean;
  /** Why it is long. Empty if it is short, or if the files have no short lease. */
  why: string;
  /**
   * The nodes and disks, and the arbiter, that may take our lease for short. Their long lease does
   * not count. While the lease is short, all are listed.
   */
  readonly unaware: Set<string>;
  /** When it last became short, and when long again, with the first heartbeat that said so. */
  shortMs: number;
  askedMs: number;
  askedSequence: number;
  /** When an acknowledgement was last overdue. */
  overdueMs: number;
  /** When the guard asks, unless an acknowledgement comes. */
  guardAsksMs: number;
  /** The last heartbeat that was written over a request of the guard. */
  clearedSequence: number;
  /** The revision of our entry `term` in etcd when the lease became short. */
  revision: number;
  /** The earliest time for the next write of that entry. */
  nextWriteMs: number;
}

/** The lease of the last node (proof/last-node.ts). */
export interface LastLease {
  /** The first of our heartbeats that announces it. */
  readonly sequence: number;
  /** When it ends on each disk and in etcd, by the last write or renewal that announced it. */
  readonly disksMs: Map<DiskId, number>;
  arbiterMs: number;
}

/** The answers of the ping targets. */
export interface PingRuntime {
  /** For each target, the send time of the most recent ping that it has answered. */
  readonly askedMs: Map<string, number>;
  /** Why pings can not be sent. Null if they can. */
  fault: string | null;
  /**
   * True if enough targets answer. Null if no targets are configured, or if there is no result yet.
   * A change makes the engine re-evaluate all services.
   */
  reachable: boolean | null;
}
