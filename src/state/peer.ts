/**
 * Defines `PeerRuntime`, which holds what the engine knows about another node (a *peer*).
 *
 * The comments use these terms:
 * - An *incarnation* is one run of a daemon. Its number grows with each start.
 * - Each daemon numbers its heartbeats in sequence, and each heartbeat *acknowledges* the newest
 *   ones that its sender has received. For example, if node2 has received heartbeat 40 of node1,
 *   then node1's `ackSequence` for node2 becomes 40.
 * - It is unrelated to a *takeover claim*, which a node stores on the disks or in etcd to record
 *   that it takes over from another node.
 * - A *slot* is the area of a shared disk to which one node writes its heartbeats.
 * - The *guard* is the process that suspends or stops a node's services when its lease expires.
 * - A *proof* is the evidence that an unreachable peer has stopped its services, and a *verdict*
 *   says whether that evidence is enough for a takeover.
 */

import type {ServiceClass} from '../config/types.ts';
import type {LinkId, NodeName, ServiceName, DiskId} from '../base/common/ids.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import type {ServiceState} from '../base/common/words.ts';
import type {Confirmation} from './saved-state.ts';
import type {ConfigReport} from './change.ts';
import type {Means} from '../config/times/takeover.ts';
import type {FenceRuntime} from './peer-fencing.ts';
import type {JudgedRuntime} from './peer-verdicts.ts';
import type {ForecastReport} from '../heartbeat/types.ts';
import type {NodeState} from '../base/common/words.ts';

/** Another node: what it reports about itself, and what is known about it. */
export interface PeerRuntime {
  readonly name: NodeName;
  /** The hash of the name, which identifies the node in heartbeats. */
  readonly hash: number;
  state: NodeState;
  stateSinceMs: number;
  /**
   * The incarnation (start number) of the peer's current daemon. 0 until its first valid heartbeat.
   */
  incarnation: number;
  /**
   * The peer's highest incarnation that any source has shown: its heartbeats, a third node, or
   * a store. A clean shutdown, a fencing and an operator's confirmation only count until this
   * number grows. Only ownership/endings.ts changes this field, `left`, `confirmedDead` and
   * `graceAfterReturn`.
   */
  readonly latestIncarnation: number;
  /** True if the peer's last daemon has announced a clean shutdown. */
  readonly left: boolean;
  /** When the maintenance ends that the peer announced with `--keep`. Null if there is none. */
  keepingUntilMs: number | null;
  /** An operator's confirmation that the peer is off, or null if there is none. */
  readonly confirmedDead: Confirmation | null;
  /**
   * Set when a peer that was confirmed dead comes back. While it was dead, this node ran services
   * without its acknowledgements and without its vote in the quorum. The peer now needs time to
   * acknowledge our heartbeats, so it counts as having done so at its return (`sinceMs`), and the
   * lease from the smaller quorum stays valid until `quorumMs`.
   */
  readonly graceAfterReturn: {readonly sinceMs: number; readonly quorumMs: number} | null;
  /** False if the peer's heartbeats show that it runs release 0.6, or has no witness. */
  usesWitnessSlots: boolean;
  /** Set while the witness has an entry of release 0.6 in place of the peer's slot. */
  oldWitnessEntry: {readonly holdsLease: boolean; readonly isTooOld?: true} | null;
  /** For each shared disk, whether this peer's writes have been seen on it. */
  readonly slots: Map<DiskId, SlotTrust>;
  readonly fence: FenceRuntime;
  /**
   * Which kinds of proof were available for a takeover from this peer at the last heartbeat
   * interval (readiness/proofs.ts).
   */
  lastMeans?: {readonly means: Means; readonly key: string};
  /** True if an operator has frozen the peer (maintenance mode). */
  frozen: boolean;
  /** True if an operator has drained the peer, so that it accepts no services. */
  drained: boolean;
  /** True if the peer cannot start a service now, for example because it cannot save its state. */
  unfit: boolean;
  /** True if the peer's daemon is shutting down. */
  leaving: boolean;
  /** How late the peer's engine was running when it built its last heartbeat. */
  decisionAgeMs: number;
  /** The configuration digest in the peer's last heartbeat, as `digestOf` returns it. */
  configDigest: string;
  /**
   * Null until a heartbeat from the peer arrives on any link or disk, including one that is not
   * part of the active configuration.
   */
  configReport: ConfigReport | null;
  /**
   * What this daemon has learned from a running daemon on the peer:
   * - `same`: the peer has our configuration. This is final, because this node takes part in every
   *   later change.
   * - `other`: the peer has a different configuration.
   * - `turned-away`: the peer does not accept this node as a member.
   */
  greeting: 'same' | 'other' | 'turned-away' | null;
  /**
   * True if an earlier daemon last saw the peer with the configuration that is still active here.
   */
  hadSameConfig: boolean;
  /** True if the peer may use another configuration than this node (ownership/skew.ts). */
  isSkewed: boolean;

  /** The peer's own lease time and watchdog timeout, as its heartbeats announce them. */
  leaseMs: number;
  watchdogMs: number;
  /**
   * What the peer's last heartbeat reported about its guard: that it can stop all services
   * (`whole`), or only some (`partial`). Null if it reported nothing.
   */
  guard: 'whole' | 'partial' | null;

  /** How long the peer would need to take services over (engine/readiness/forecast.ts). */
  forecasts: readonly ForecastReport[];
  /** When this node last began to start a service on the proof that the peer had stopped it. */
  passedMs: number;
  /**
   * Which lease the peer's newest heartbeat announces. With `lease = short`, a healthy node has a
   * short lease, which ends within the heartbeat timeout, and a node in trouble requests the long
   * one. Null if the peer always uses the long lease.
   */
  lease: 'short' | 'long' | null;
  /** The disks on which the peer's guard has requested the long lease, as of our last read. */
  readonly askedOn: Set<DiskId>;
  /** When this node last looked for such a request, because the peer's short lease had ended. */
  checkedMs: number;
  /** The peer's reports in `thirdNodeReports` are known to have been made after this time. */
  reportedMs: number;
  /** While `guard` is `partial`, the services that the peer has reported its guard can stop. */
  readonly guarded: Set<ServiceName>;
  peerPort: number;
  /** The load of the node. Null if the node did not report it. */
  load: NodeLoad | null;
  /** For each link, the source address of the peer's last heartbeat. */
  readonly addresses: Map<LinkId, string>;
  /** The sequence number of the newest of our heartbeats that the peer has acknowledged. */
  ackSequence: number;
  /**
   * True if the peer reports that it has not received all service states yet. If our states are
   * spread over several heartbeats, an acknowledgement from such a peer does not show that it knows
   * them all.
   */
  lacksReports: boolean;
  /**
   * The sequence number of the newest heartbeat that we have received from the peer. An older
   * heartbeat that arrives later, over a slower link, is ignored.
   */
  appliedSequence: number;
  /**
   * When `appliedSequence` last grew, even if only by an old heartbeat from a disk. Initially, the
   * start time of this daemon.
   */
  lastSignOfLifeMs: number;
  /** True if both nodes receive each other's heartbeats on at least one link. */
  proven: boolean;
  /** True if `proven` has been true at some time since this daemon started. */
  wasEverConnected: boolean;
  /** The number of the peer's services and the checksum of its reports, as it announces them. */
  reportsTotal: number;
  reportsDigest: number;
  /** For each third node, the newest heartbeat that the peer has received from it. */
  readonly thirdNodeReports: Map<NodeName, ThirdNodeReport>;
  /** When the first heartbeat of the peer's current daemon arrived. */
  daemonSinceMs: number;
  /**
   * True for a short time after the first heartbeat of a new daemon on the peer. The peer's
   * previous daemon might still be running during this time, so we do not yet acknowledge the
   * heartbeats of the new one.
   */
  isYoung: boolean;
  /**
   * True if the peer's heartbeats were overdue when this node sent its last regular heartbeat, and
   * still are (engine/service/takeover-check.ts).
   */
  isOverdue: boolean;
  /**
   * What the node reports about its services. Only `reports.ts` may change these reports, because
   * it also updates their checksum.
   */
  readonly reports: Map<ServiceName, PeerReport>;
  /** The checksum of the reports in `reports`. If it equals `reportsDigest`, none is missing. */
  knownDigest: number;
  /** True if this node has received the peer's current report for every service. */
  complete: boolean;
  /**
   * The last verdicts on whether a takeover from this peer is safe. There is one for each service
   * class, because the class determines how strong a proof the service needs.
   */
  readonly judged: Map<ServiceClass, JudgedRuntime>;
}

/** What another node reports about one service. */
export interface PeerReport {
  readonly state: ServiceState;
  /** The highest epoch that the peer knows. It grows with each start, like a term in Raft. */
  readonly epoch: number;
  /** True if the start with this epoch happened on the peer. */
  readonly owner: boolean;
  /** The target of a switchover, as a position in `nodes` counted from 1. 0 if there is none. */
  readonly handTo: number;
  /** For a stopped service: true if the reporting node could not start it now. */
  readonly unable: boolean;
  /** Set if the peer has not seen the service run since its state directory was created. */
  readonly unseen?: true;
  readonly sinceMs: number;
}

/** The newest heartbeat that a peer has received from a third node, as the peer reports it. */
export interface ThirdNodeReport {
  incarnation: number;
  sequence: number;
  /**
   * The time, by our own clock, at which the peer last reported that it had received a new
   * heartbeat from the third node.
   */
  advancedMs: number;
  /**
   * Like `advancedMs`, but it ignores the first report about each daemon, because that report may
   * refer to a heartbeat of any age. Null if there was no other report.
   */
  heardMs: number | null;
}

/** Whether a peer's slot keeps changing while the peer is alive (ownership/slot-trust.ts). */
export interface SlotTrust {
  /**
   * True if the slot stayed unchanged while the peer's network heartbeats arrived, and has not
   * changed since.
   */
  isStill: boolean;
  /** True if the peer's current daemon was seen to write to this disk. */
  hasSeenWrite: boolean;
  /**
   * Set while the slot is expected to change, because the peer has sent a network heartbeat and
   * reported working disks since the last change. `sinceMs` is when that began, and `overdueMs` is
   * when it had lasted for the disk's heartbeat timeout.
   */
  expectedChange: {readonly sinceMs: number; overdueMs: number | null} | null;
}

/**
 * True if the other node is frozen, drained or leaving the cluster. Such a node starts no service
 * until an operator acts or its daemon is restarted.
 */
export function acceptsNoServices(peer: PeerRuntime): boolean {
  return peer.frozen || peer.drained || peer.leaving;
}

/** Returns true if the peer is reachable, that is, if its heartbeats arrive on a link or disk. */
export function isAlive(peer: PeerRuntime): boolean {
  return peer.state === 'alive' || peer.state === 'degraded';
}

/**
 * True if the other node is known to be off, by fencing or because an operator has confirmed it.
 */
export function isOff({confirmedDead, fence}: PeerRuntime): boolean {
  return confirmedDead !== null || fence.state === 'confirmed';
}
